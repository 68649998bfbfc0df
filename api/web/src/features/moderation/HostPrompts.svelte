<script lang="ts">
  // Prompts during a call. Hosts see who is waiting, and that the meeting is full. Participants see that a host muted
  // them or asks them to unmute.
  import { canModerate, type SourceName } from '@plenary/client';

  import type { DeviceSwitches } from '../../devices/device-switches';
  import type { LocalMedia } from '../../devices/media.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import { returnFocus } from '../../ui/keep-focus';
  import type { Roster } from '../participants/roster.svelte';
  import { hostsText } from './en';
  import type { Moderation } from './moderation.svelte';
  import type { Permissions } from './permissions.svelte';

  interface Props {
    moderation: Moderation;
    devices: DeviceSwitches;
    media: LocalMedia;
    roster: Roster;
    permissions: Permissions;
    /** The people panel is open, and already shows the waiting room. */
    showsPeople: boolean;
    onshowpeople: () => void;
  }

  let { moderation, devices, media, roster, permissions, showsPeople, onshowpeople }: Props = $props();

  /** How long it is shown that a host has turned a device off. */
  const MUTED_MS = 8000;

  const requests = new Requests();
  const { seats } = $derived(moderation);
  /** The limit, if the host must learn that it keeps people out. The server doesn't report those who can wait. */
  const reached = $derived(
    !seats.isDismissed && (seats.wasRefused || (seats.isFull && moderation.waiting > 0)) ? seats.limit : undefined,
  );
  const raised = $derived(Math.min(2 * (reached ?? 0), seats.highest));
  const request = $derived(moderation.muteRequest);
  /** The first waiting person to prompt about. Only hosts get the prompt, and only if the people panel is closed. */
  const first = $derived(
    canModerate(roster.self) && !showsPeople ? (moderation.admissible[0] ?? moderation.waitingRoom[0]) : undefined,
  );
  const count = $derived(moderation.waiting);
  const reason = $derived(
    request === undefined ? '' : request.muted ? turnedOff(request.source) : hostsText.askedToTurnOn[request.source],
  );

  $effect(() => {
    if (request?.muted !== true) return;
    const timer = setTimeout(dismiss, MUTED_MS);
    return () => clearTimeout(timer);
  });

  // A request is outdated once its device goes on. That the device is on says nothing: it may not have gone off yet.
  let seenOff: typeof request;
  $effect(() => {
    if (request === undefined) return;
    if (!isOn(request.source)) seenOff = request;
    else if (seenOff === request) dismiss();
  });

  // So is a request whose permission is withdrawn. A denial alone says nothing: the permission may still be on its way.
  let seenAllowed: typeof request;
  $effect(() => {
    if (request?.muted !== false) return;
    if (denialOf(request.source) === undefined) seenAllowed = request;
    else if (seenAllowed === request) dismiss();
  });

  function denialOf(source: SourceName): string | undefined {
    return permissions.denial(source === 'microphone' ? 'unmute' : source === 'camera' ? 'camera' : 'share_screen');
  }

  function isOn(source: SourceName): boolean {
    if (source === 'microphone' || source === 'camera') return media.isOn(source);
    return roster.self?.tracks.some((track) => track.source === source && track.muted !== true) === true;
  }

  /** The message after a host turned a device off. It differs if the user may not turn the device back on. */
  function turnedOff(source: SourceName): string {
    return denialOf(source) ?? hostsText.turnedOff[source];
  }

  function unmute(): void {
    const source = request?.source;
    dismiss();
    if (source === 'microphone') void devices.chooseMic(true);
    else void (source === 'camera' ? devices.chooseCamera(true) : devices.shareScreen(true));
  }

  function dismiss(): void {
    moderation.muteRequest = undefined;
  }
</script>

<div role="status">
  {#if moderation.paused}
    <section class="banner" data-testid="halted"><p>{hostsText.paused}</p></section>
  {/if}
  {#if reached !== undefined}
    <section class="banner" data-testid="full-notice" {@attach returnFocus}>
      <p>{hostsText.full(reached)}</p>
      {#if permissions.isRegularHost && raised > reached}
        <button
          type="button"
          class="primary"
          data-testid="raise-limit"
          onclick={() => void requests.run(moderation.hostControls.setLimit(raised))}
        >
          {hostsText.raiseLimit(raised)}
        </button>
      {/if}
      <button type="button" data-testid="dismiss-full" onclick={() => (seats.isDismissed = true)}>
        {text.controls.dismiss}
      </button>
      {#if requests.error !== ''}<p role="alert">{requests.error}</p>{/if}
    </section>
  {/if}
  <!-- Admitting has no effect while there is no seat. -->
  {#if first && !(reached !== undefined && seats.isFull)}
    <section class="banner" data-testid="knocking" {@attach returnFocus}>
      <p>{hostsText.wantsToJoin(roster.nameOf(first), count - 1)}</p>
      {#if moderation.admissibleCount > 0}
        <button
          type="button"
          class="primary"
          data-testid="admit"
          onclick={() => void requests.run(moderation.admitAll())}
        >
          {hostsText.admit(moderation.admissibleCount)}
        </button>
      {/if}
      <button
        type="button"
        data-testid="deny"
        onclick={() => void requests.run(moderation.hostControls.deny([first.id]))}
      >
        {hostsText.deny(roster.nameOf(first), count)}
      </button>
      {#if count > 1}
        <button type="button" data-testid="show-waiting" onclick={onshowpeople}>
          {hostsText.showAll}
        </button>
      {/if}
      {#if requests.error !== ''}<p role="alert">{requests.error}</p>{/if}
    </section>
  {/if}
  {#if request}
    <section class="banner" data-testid="asked" {@attach returnFocus}>
      <p>{reason}</p>
      {#if !request.muted}
        <button type="button" class="primary" data-testid="unmute" onclick={unmute}>
          {hostsText.turnOn[request.source]}
        </button>
      {/if}
      <button type="button" data-testid="dismiss" onclick={dismiss}>
        {request.muted ? text.controls.dismiss : hostsText.decline}
      </button>
    </section>
  {/if}
</div>
