<script lang="ts">
  // Reminds an attendee that they are on stage, and closes their devices once they are in the audience.
  import { untrack } from 'svelte';

  import type { DeviceSwitches } from '../../devices/device-switches';
  import type { LocalMedia } from '../../devices/media.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import type { Notices } from '../../ui/notices.svelte';
  import type { Moderation } from '../moderation/moderation.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { webinarText as words } from './en-live';
  import type { WebinarState } from './webinar.svelte';

  interface Props {
    webinar: WebinarState;
    roster: Roster;
    devices: DeviceSwitches & { media: LocalMedia };
    moderation: Moderation;
    permissions: Permissions;
    notices: Notices;
    /** A question of consent is open. It comes before the microphone, or a recording would lack the first words. */
    waits: boolean;
  }

  let { webinar, roster, devices, moderation, permissions, notices, waits }: Props = $props();

  const BACK = 'audience';

  const requests = new Requests();
  const hasAccepted = $derived(roster.self?.stage === 'accepted');
  /** The microphone has been on since the user went on stage, so they no longer need to be told about it. */
  let hasSpoken = $state(false);

  $effect(() => {
    if (!hasAccepted) hasSpoken = false;
    else if (devices.media.isOn('microphone')) hasSpoken = true;
  });

  let before = untrack(() => roster.self);
  let hadButtons = true;
  $effect(() => {
    const { self } = roster;
    if (self === undefined) return;
    const isInAudience = webinar.isInAudience(self);
    const hasButtons = !isInAudience || !permissions.denial('unmute') || !permissions.denial('camera');
    const [wasOnStage, wasInRoom] = [before?.stage === 'accepted', before?.breakout_room !== undefined];
    // This also happens to a presenter who becomes an attendee, and when a meeting becomes a webinar.
    const losesButtons = hadButtons && !hasButtons;
    [before, hadButtons] = [self, hasButtons];
    if (!isInAudience || !(wasOnStage || wasInRoom || losesButtons)) return;
    untrack(() => {
      // A muted microphone would keep the browser's indicator on.
      devices.media.release();
      if (wasOnStage) notices.show({ key: BACK, title: words.back, text: '' });
    });
  });
  // Leaving the stage mutes the user, and one notice about that is enough.
  $effect(() => {
    if (moderation.muteRequest?.muted && notices.shown.some(({ key }) => key === BACK))
      moderation.muteRequest = undefined;
  });
</script>

<div role="status">
  {#if hasAccepted}
    <div class="banner" data-testid="on-stage">
      <p>{words.onStage}</p>
      {#if !hasSpoken && !waits}
        <button
          type="button"
          class="primary"
          data-testid="turn-on-microphone"
          onclick={() => void devices.chooseMic(true)}
        >
          {words.turnOn}
        </button>
      {/if}
      <button type="button" data-testid="leave-stage" onclick={() => void requests.run(webinar.meeting.leaveStage())}>
        {words.leave}
      </button>
      {#if requests.error !== ''}<p role="alert">{requests.error}</p>{/if}
    </div>
  {/if}
</div>

<style>
  /* The reminder is short and stays, so it shares a line with its button and leaves the room to the slide. */
  .banner p:first-child {
    min-width: 6rem;
  }
</style>
