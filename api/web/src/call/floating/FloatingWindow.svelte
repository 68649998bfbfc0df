<script lang="ts">
  // The content of the picture-in-picture window: one tile, what a presenter must not miss, and the main buttons.
  import { canModerate } from '@plenary/client';

  import GuestMark from '../../features/participants/GuestMark.svelte';
  import PersonAvatar from '../../features/participants/PersonAvatar.svelte';
  import { isClickerKey } from '../../features/slides/keys';
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import type { IconName } from '../../ui/icons';
  import { ignoreStrayPresses } from '../../ui/stray-focus';
  import type { Call } from '../call.svelte';
  import FloatingActivity from './FloatingActivity.svelte';
  import FloatingVideo from './FloatingVideo.svelte';

  let { call }: { call: Call } = $props();

  const { devices, permissions, roster } = $derived(call);
  const isSharing = $derived(devices.screen.video !== undefined);
  const board = $derived(call.whiteboards.shown);
  const presents = $derived(isSharing || (board && (board.slides?.presenter ?? board.created_by) === roster.selfId));
  const tile = $derived(call.floating.tile);
  const micOn = $derived(devices.media.isOn('microphone'));
  const cameraOn = $derived(devices.media.isOn('camera'));
  const isReceived = $derived(
    tile?.self === true || (tile && call.slotOf(tile.participant, tile.source)) !== undefined,
  );

  // A clicker's keys go to the window that has the focus.
  $effect(() => {
    const floating = call.floating.window;
    const forward = (event: KeyboardEvent): void => {
      if (isClickerKey(event)) dispatchEvent(new KeyboardEvent('keydown', { key: event.key, cancelable: true }));
    };
    if (!floating) return;
    const stop = new AbortController();
    floating.addEventListener('keydown', forward, { signal: stop.signal });
    ignoreStrayPresses(floating, stop.signal);
    return () => stop.abort();
  });
</script>

<!-- Not `RoundButton`, whose tooltip belongs to the main window. -->
{#snippet button(name: string, icon: IconName, label: string, onclick: () => unknown, denied?: string)}
  <button
    type="button"
    class={icon}
    aria-label={denied === undefined ? label : text.controls.denied(label, denied)}
    aria-disabled={denied !== undefined}
    title={denied ?? label}
    data-testid="floating-{name}"
    {onclick}
  >
    <Icon name={icon} size={22} />
  </button>
{/snippet}

<main class="always-dark" aria-label={text.floating.title} data-testid="floating">
  <div class="tile">
    {#if tile}
      {#if isReceived && call.hasVideo(tile)}
        <FloatingVideo {call} />
      {:else}
        <PersonAvatar person={tile} size="30vmin" />
      {/if}
      <h1 class="flex-row over-video">
        {#if tile.muted}<Icon name="mic-off" size={14} />{/if}
        <bdi class="truncate">{call.phase === 'reconnecting' ? text.tiles.reconnecting : call.titleOf(tile)}</bdi>
        {#if !tile.self}<GuestMark person={tile} />{/if}
      </h1>
    {/if}
  </div>
  {#if presents || canModerate(roster.self)}<FloatingActivity {call} />{/if}
  <div class="controls" role="group" aria-label={text.controls.toolbar}>
    {@render button(
      'mic',
      micOn ? 'mic' : 'mic-off',
      micOn ? text.controls.mute : text.controls.unmute,
      () => devices.chooseMic(!micOn),
      micOn ? undefined : permissions.denial('unmute'),
    )}
    {@render button(
      'camera',
      cameraOn ? 'camera' : 'camera-off',
      cameraOn ? text.controls.cameraOff : text.controls.cameraOn,
      () => devices.chooseCamera(!cameraOn),
      cameraOn ? undefined : permissions.denial('camera'),
    )}
    {#if isSharing}
      {@render button('stop-sharing', 'screen', text.controls.stopSharing, () => devices.shareScreen(false))}
    {/if}
    {@render button('leave', 'leave', text.controls.leave, () => call.meeting.leave())}
  </div>
</main>

<style>
  main {
    display: grid;
    grid-template: minmax(0, 1fr) auto auto / minmax(0, 1fr);
    height: 100vh;
    background: var(--ground);
  }

  .tile {
    position: relative;
    display: grid;
    place-items: center;
    overflow: hidden;
    background: var(--tile);
  }

  h1 {
    position: absolute;
    inset-block-end: 6px;
    inset-inline-start: 6px;
    gap: 0.3rem;
    max-width: calc(100% - 12px);
    padding: 0.2rem 0.5rem;
    border-radius: var(--radius-s);
    font-size: 0.8rem;
    font-weight: 500;
    letter-spacing: normal;
  }

  .controls {
    display: flex;
    justify-content: center;
    gap: 0.6rem;
    padding: 0.5rem;
  }

  button {
    display: grid;
    place-items: center;
    width: 44px;
    height: 44px;
    padding: 0;
    border: 1px solid var(--line);
    border-radius: 22px;
    background: var(--surface);
  }

  button[aria-disabled='true'] {
    opacity: 0.5;
  }

  .mic-off,
  .camera-off {
    border-color: transparent;
    background: var(--danger-soft);
    color: var(--danger);
  }

  .screen {
    border-color: transparent;
    background: var(--accent);
    color: var(--on-accent);
  }

  .leave {
    width: 60px;
    border-color: transparent;
    background: var(--danger);
    color: var(--on-danger);
  }
</style>
