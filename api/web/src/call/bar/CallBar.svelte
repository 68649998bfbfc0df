<script lang="ts">
  // The controls below a call. Buttons that don't fit move into the "More" menu.
  import { canModerate } from '@plenary/client';

  import { isAway, toggleAway } from '../../features/participants/away';
  import ReactionChoices from '../../features/reactions/ReactionChoices.svelte';
  import ReactionMenu from '../../features/reactions/ReactionMenu.svelte';
  import { text } from '../../text';
  import Menu from '../../ui/Menu.svelte';
  import type { MenuItem } from '../../ui/menu-item';
  import RoundButton from '../../ui/RoundButton.svelte';
  import type { Call } from '../call.svelte';
  import { PANELS, type Panel } from '../panels/panels';
  import Pager from '../stage/Pager.svelte';
  import { barSpace } from './bar-space';
  import LayoutMenu from './LayoutMenu.svelte';

  interface Props {
    call: Call;
    page: number;
    pages: number;
    /** The open menu. */
    menu: 'more' | 'layout' | undefined;
    onmic: () => void;
    oncamera: () => void;
    onscreen: () => void;
    /** Undefined if the browser has no full-screen mode. */
    onfullscreen: (() => void) | undefined;
    ondevices: () => void;
    onbreakouts: () => void;
    onwhiteboards: () => void;
    onrecording: () => void;
    onshortcuts: () => void;
  }

  let {
    call,
    page,
    pages,
    menu = $bindable(),
    onmic,
    oncamera,
    onscreen,
    onfullscreen,
    ondevices,
    onbreakouts,
    onwhiteboards,
    onrecording,
    onshortcuts,
  }: Props = $props();

  const { reactions, devices, roster, permissions } = $derived(call);

  let width = $state(innerWidth);
  /** Hide keyboard shortcuts on touch-only devices. */
  const hasKeys = !matchMedia('(hover: none)').matches;

  const micOn = $derived(devices.media.isOn('microphone'));
  const cameraOn = $derived(devices.media.isOn('camera'));
  const self = $derived(roster.self);
  const handRaised = $derived(self?.hand_raised_at !== undefined);
  const publishedMic = $derived(devices.published?.find((track) => track.source === 'microphone'));
  /** Whether the server has confirmed the mute. Until then, the other participants may still hear us. */
  const muteConfirmed = $derived(
    devices.published !== undefined && (publishedMic === undefined || publishedMic.muted === true),
  );
  /** The server has not confirmed the latest change yet. */
  const micPending = $derived(devices.published !== undefined && micOn === muteConfirmed);
  const micStarting = $derived(devices.media.isPending('microphone'));
  const status = $derived.by(() => {
    if (micStarting) return text.devices.starting('microphone');
    return micPending || devices.published === undefined
      ? ''
      : muteConfirmed
        ? text.controls.muted
        : text.controls.unmuted;
  });

  interface Control extends MenuItem {
    isOn?: boolean;
    run: () => unknown;
  }

  const isSharing = $derived(devices.screen.video !== undefined);
  const share: Control[] = $derived(
    devices.canShareScreen
      ? [
          {
            name: 'screen',
            icon: 'screen',
            label: isSharing ? text.controls.stopSharing : text.controls.shareScreen,
            shortcut: 'S',
            isOn: isSharing,
            denied: isSharing ? undefined : permissions.denial('share_screen'),
            run: onscreen,
          },
        ]
      : [],
  );
  const hand: Control = $derived({
    name: 'hand',
    icon: 'hand',
    label: handRaised ? text.hands.lower : text.hands.raise,
    shortcut: 'H',
    isOn: handRaised,
    denied: handRaised ? undefined : permissions.denial('raise_hand'),
    run: reactions.toggleHand,
  });
  const away: Control = $derived({
    name: 'away',
    icon: 'clock',
    label: isAway(self) ? text.away.back : text.away.leave,
    shortcut: 'B',
    isOn: isAway(self),
    run: () => toggleAway(call.meeting, devices),
  });
  const react: Control = { name: 'react', icon: 'smile', label: text.reactions.choose, run: () => undefined };
  const layout: Control = {
    name: 'layout',
    icon: 'layout-auto',
    label: text.view.layout,
    shortcut: 'W',
    run: () => (menu = menu === 'layout' ? undefined : 'layout'),
  };
  const captions: Control[] = $derived(
    call.captions.isAvailable
      ? [
          {
            name: 'captions',
            icon: 'captions',
            label: call.captions.isShown ? text.captions.hide : text.captions.show,
            shortcut: 'L',
            isOn: call.captions.isShown,
            run: call.captions.toggle,
          },
        ]
      : [],
  );
  const controlOf = ({ name, title, icon, shortcut, badge }: Panel): Control => ({
    name: `open-${name}`,
    icon,
    label: title,
    shortcut,
    badge: badge(call),
    isOn: call.openPanel === name,
    run: () => call.togglePanel(name),
  });
  const panels: Control[] = $derived(PANELS.filter(({ inMenu }) => inMenu === undefined).map(controlOf));
  const morePanels: Control[] = $derived(PANELS.filter(({ inMenu }) => inMenu?.(call)).map(controlOf));

  /** The middle and right groups of a wide bar. */
  const middle = $derived([...share, hand, away, react, ...captions]);
  const right = $derived([layout, ...panels]);
  const space = $derived(barSpace(width, middle.length, right.length));
  /** The optional buttons, most important first. */
  const ranked = $derived([...share, hand, ...panels, react, ...captions, layout, away]);
  const hidden = $derived(ranked.slice(space.room));
  const shown = $derived(space.isWide ? middle : ranked.slice(0, space.room));

  /** Hosts always get the recording entry; other participants get it once a recording exists. */
  const hasRecording = $derived(
    (canModerate(self) && !permissions.settings.disabled.includes('recording')) || call.recordings.wasRecorded,
  );
  const more: MenuItem[] = $derived([
    ...hidden.filter(({ name }) => name !== 'react'),
    ...morePanels,
    ...(hasRecording
      ? [{ name: 'recording', icon: 'record' as const, label: text.recording.title, shortcut: 'O', run: onrecording }]
      : []),
    ...(permissions.denial('draw') === undefined || call.whiteboards.list.length > 0
      ? [
          {
            name: 'whiteboards',
            icon: 'whiteboard' as const,
            label: text.whiteboards.title,
            shortcut: 'D',
            run: onwhiteboards,
          },
        ]
      : []),
    ...(canModerate(self) || call.breakouts.rooms.length > 0
      ? [{ name: 'breakouts', icon: 'rooms' as const, label: text.breakouts.title, shortcut: 'R', run: onbreakouts }]
      : []),
    ...(onfullscreen === undefined
      ? []
      : [
          {
            name: 'full-screen',
            icon: 'full-screen' as const,
            label: text.view.fullScreen,
            shortcut: 'F',
            run: onfullscreen,
          },
        ]),
    { name: 'devices', icon: 'settings', label: text.settings.title, run: ondevices },
    ...(hasKeys
      ? [{ name: 'shortcuts', icon: 'keyboard' as const, label: text.shortcuts.title, shortcut: '?', run: onshortcuts }]
      : []),
  ]);
  const newInMenu = $derived(hidden.reduce((sum, { badge }) => sum + (badge ?? 0), 0));

  function reactFromMenu(reaction: string): void {
    menu = undefined;
    reactions.react(reaction);
  }
</script>

{#snippet reactionChoices()}
  {#if hidden.includes(react)}<ReactionChoices role="menuitem" onreact={reactFromMenu} />{/if}
{/snippet}

{#snippet control({ name, icon, label, shortcut, badge, isOn, denied, run }: Control)}
  {#if name === 'react'}
    <ReactionMenu {reactions} {permissions} />
  {:else if name === 'layout'}
    <div>
      <RoundButton {icon} {label} shortcut="W" testid={name} expanded={menu === 'layout'} onclick={run} />
      {#if menu === 'layout'}<LayoutMenu view={call.view} onclose={() => (menu = undefined)} />{/if}
    </div>
  {:else}
    <RoundButton
      {icon}
      {label}
      {...shortcut === undefined ? {} : { shortcut }}
      tone={isOn ? 'accent' : 'plain'}
      badge={badge ?? 0}
      {denied}
      testid={name}
      onclick={() => void run()}
    />
  {/if}
{/snippet}

<footer class:wide={space.isWide} bind:clientWidth={width}>
  {#if space.isWide || pages > 1}
    <div class="side pages">
      {#if pages > 1}<Pager {page} {pages} onpage={(next) => (call.view.page = next)} />{/if}
    </div>
  {/if}
  <div class="controls" role="group" aria-label={text.controls.toolbar}>
    <RoundButton
      icon={micOn ? 'mic' : 'mic-off'}
      label={micOn ? text.controls.mute : text.controls.unmute}
      shortcut="M"
      off={!micOn && muteConfirmed}
      denied={micOn ? undefined : permissions.denial('unmute')}
      busy={micPending || micStarting}
      testid="mic"
      onclick={onmic}
    />
    <RoundButton
      icon={cameraOn ? 'camera' : 'camera-off'}
      label={cameraOn ? text.controls.cameraOff : text.controls.cameraOn}
      shortcut="V"
      off={!cameraOn}
      denied={cameraOn ? undefined : permissions.denial('camera')}
      busy={devices.media.isPending('camera')}
      testid="camera"
      onclick={oncamera}
    />
    {#each shown as item (item.name)}{@render control(item)}{/each}
    <div>
      <RoundButton
        icon="more"
        label={text.controls.more}
        badge={newInMenu}
        testid="more"
        expanded={menu === 'more'}
        onclick={() => (menu = menu === 'more' ? undefined : 'more')}
      />
      {#if menu === 'more'}
        <Menu label={text.controls.more} items={more} top={reactionChoices} onclose={() => (menu = undefined)} />
      {/if}
      {#if menu === 'layout' && hidden.some(({ name }) => name === 'layout')}
        <LayoutMenu view={call.view} onclose={() => (menu = undefined)} />
      {/if}
    </div>
    <RoundButton
      icon="leave"
      label={text.controls.leave}
      tone="danger"
      testid="leave"
      onclick={() => void call.meeting.leave()}
    />
  </div>
  {#if space.isWide}
    <div class="side">
      {#each right as item (item.name)}{@render control(item)}{/each}
    </div>
  {/if}
  <p class="visually-hidden" role="status" data-testid="mic-status">{status}</p>
</footer>

<style>
  footer {
    --button: 44px;

    display: flex;
    flex-wrap: wrap;
    justify-content: center;
    gap: 0.4rem;
    padding: 0.5rem 0.6rem max(0.5rem, env(safe-area-inset-bottom));
  }

  .wide {
    --button: 52px;

    display: grid;
    grid-template-columns: 1fr auto 1fr;
    align-items: center;
    padding: 0.9rem 1.1rem max(0.9rem, env(safe-area-inset-bottom));
  }

  .controls,
  .side {
    display: flex;
    gap: 8px;
  }

  .wide .controls,
  .wide .side {
    gap: 13px;
  }

  .side {
    justify-content: end;
  }

  .pages {
    flex-basis: 100%;
    justify-content: center;
  }

  .wide .pages {
    justify-content: start;
  }
</style>
