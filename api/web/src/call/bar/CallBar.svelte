<script lang="ts">
  // The controls below a call. Buttons that don't fit move into the "More" menu.
  import ReactionMenu from '../../features/reactions/ReactionMenu.svelte';
  import { text } from '../../text';
  import RoundButton from '../../ui/RoundButton.svelte';
  import type { Call } from '../call.svelte';
  import { stageParts } from '../stage/parts';
  import { barSpace } from './bar-space';
  import Clock from './Clock.svelte';
  import { actionControls, AUDIENCE_RANKING, offersDevice, RANKING, sideControls, type Control } from './controls';
  import DeviceButtons from './DeviceButtons.svelte';
  import LeaveButton from './LeaveButton.svelte';
  import MoreMenu from './MoreMenu.svelte';

  /** `isUpright`: the bar is a column beside the stage. */
  let { call, page, pages, isUpright }: { call: Call; page: number; pages: number; isUpright: boolean } = $props();

  let width = $state(innerWidth);
  let height = $state(0);
  /** Outside the document, the bar measures zero, and must keep its buttons. */
  const setWidth = (measured: number): void => void (width = measured || width);

  const Pager = $derived(stageParts.module?.Pager);
  const { isWide, hasArrows, room } = $derived(barSpace(isUpright ? height : width));
  const actions = $derived(actionControls(call));
  const side = $derived(sideControls(call));
  const all = $derived([...actions, ...side]);
  const hasMic = $derived(call.devices.media.isOn('microphone') || offersDevice(call, 'unmute'));
  const hasCamera = $derived(call.devices.media.isOn('camera') || offersDevice(call, 'camera'));
  const free = $derived(room + Number(!hasMic) + Number(!hasCamera));
  const ranking = $derived(call.webinar.isAttendee ? AUDIENCE_RANKING : RANKING);
  const fitting = $derived(ranking.filter((ranked) => all.some(({ name }) => name === ranked)).slice(0, free));
  const middle = $derived(isWide ? actions : all.filter(({ name }) => fitting.includes(name)));
  const overflow = $derived(isWide ? [] : all.filter(({ name }) => !fitting.includes(name)));
</script>

{#snippet control({ name, testid, icon, label, shortcut, badge, isOn, denied, run }: Control, tone: 'plain' | 'flat')}
  {#if name === 'react'}
    <ReactionMenu reactions={call.reactions} permissions={call.permissions} />
  {:else}
    <RoundButton
      {icon}
      {label}
      {shortcut}
      tone={isOn ? 'accent' : tone}
      badge={badge ?? 0}
      expanded={name.startsWith('open-') ? isOn : undefined}
      {denied}
      testid={testid ?? name}
      onclick={() => void run()}
    />
  {/if}
{/snippet}

<footer
  class:wide={isWide}
  class:upright={isUpright}
  aria-label={text.controls.toolbar}
  data-region
  bind:clientWidth={null, setWidth}
  bind:clientHeight={height}
>
  {#if isWide || pages > 1}
    <div class="start flex-row">
      {#if isWide}<Clock />{/if}
      {#if Pager && pages > 1}<Pager {page} {pages} onpage={(next) => (call.view.page = next)} />{/if}
    </div>
  {/if}
  <div class="middle flex-row">
    <DeviceButtons {call} {hasArrows} {hasMic} {hasCamera} />
    {#if isWide && (hasMic || hasCamera)}<span class="line"></span>{/if}
    {#each middle as item (item.name)}{@render control(item, 'plain')}{/each}
    <MoreMenu {call} {overflow} />
    {#if isWide}<span class="line"></span>{/if}
    <LeaveButton {call} />
  </div>
  {#if isWide}
    <div class="end flex-row">
      {#each side as item (item.name)}{@render control(item, 'flat')}{/each}
    </div>
  {/if}
</footer>

<style>
  footer {
    --button: 44px;
    --leave: 52px;

    display: flex;
    flex-wrap: wrap;
    justify-content: center;
    gap: 2px;
    padding: 8px 4px max(8px, env(safe-area-inset-bottom));
  }

  div {
    gap: 6px;
  }

  .upright {
    --leave: 44px;

    padding: 0 max(6px, env(safe-area-inset-right)) 0 6px;
  }

  .upright .middle {
    flex-direction: column;
    justify-content: center;
  }

  .start {
    flex-basis: 100%;
    justify-content: center;
  }

  .wide {
    --button: 48px;
    --leave: 68px;

    display: grid;
    grid-template-columns: minmax(0, 1fr) auto minmax(max-content, 1fr);
    padding: 14px 16px max(14px, env(safe-area-inset-bottom));
  }

  .wide .start {
    justify-content: start;
  }

  .wide .middle {
    gap: 10px;
  }

  .end {
    justify-content: end;
    gap: 4px;
  }

  .line {
    height: 24px;
    margin-inline: 2px;
    border-inline-start: 1px solid var(--line);
  }
</style>
