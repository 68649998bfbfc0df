<script lang="ts">
  // Prompts during a call. Hosts see who is waiting; participants see that a host muted them or asks them to unmute.
  import { canModerate, type SourceName } from '@plenary/client';

  import type { DeviceControls } from '../../devices/controls.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import { returnFocus } from '../../ui/keep-focus';
  import type { Roster } from '../participants/roster.svelte';
  import type { Moderation } from './moderation.svelte';
  import type { Permissions } from './permissions.svelte';

  interface Props {
    moderation: Moderation;
    devices: DeviceControls;
    roster: Roster;
    permissions: Permissions;
    /** The people panel is open, and already shows the waiting room. */
    showsPeople: boolean;
    onshowpeople: () => void;
  }

  let { moderation, devices, roster, permissions, showsPeople, onshowpeople }: Props = $props();

  const requests = new Requests();
  const request = $derived(moderation.muteRequest);
  /** The first waiting person to prompt about. Only hosts get the prompt, and only if the people panel is closed. */
  const first = $derived(canModerate(roster.self) && !showsPeople ? moderation.waitingRoom[0] : undefined);
  const count = $derived(moderation.waiting);
  const reason = $derived(
    request === undefined ? '' : request.muted ? turnedOff(request.source) : text.hosts.askedToTurnOn[request.source],
  );

  /** The message after a host turned a device off. It differs if the user may not turn the device back on. */
  function turnedOff(source: SourceName): string {
    return (
      permissions.denial(source === 'microphone' ? 'unmute' : source === 'camera' ? 'camera' : 'share_screen') ??
      text.hosts.turnedOff[source]
    );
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
    <section class="banner" data-testid="halted"><p>{text.hosts.paused}</p></section>
  {/if}
  {#if first}
    <section class="banner" data-testid="knocking" {@attach returnFocus}>
      <p>{text.hosts.wantsToJoin(roster.nameOf(first), count - 1)}</p>
      <button
        type="button"
        class="primary"
        data-testid="admit"
        onclick={() => void requests.run(moderation.admitAll())}
      >
        {text.hosts.admit(count)}
      </button>
      <button
        type="button"
        data-testid="deny"
        onclick={() => void requests.run(moderation.hostControls.deny([first.id]))}
      >
        {text.hosts.deny(roster.nameOf(first), count)}
      </button>
      {#if count > 1}
        <button type="button" data-testid="show-waiting" onclick={onshowpeople}>
          {text.hosts.showAll}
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
          {text.hosts.turnOn[request.source]}
        </button>
      {/if}
      <button type="button" data-testid="dismiss" onclick={dismiss}>
        {request.muted ? text.hosts.dismiss : text.hosts.decline}
      </button>
    </section>
  {/if}
</div>
