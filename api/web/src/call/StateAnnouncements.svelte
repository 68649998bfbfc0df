<script lang="ts">
  // Announces the effects of buttons and shortcuts to screen readers.
  import { untrack } from 'svelte';

  import { captionsText } from '../features/captions/en';
  import { isAway } from '../features/participants/away';
  import { whiteboardsText } from '../features/whiteboards/en';
  import { text } from '../text';
  import { announceInDialog } from '../ui/announce';
  import { micState } from './bar/mic-state';
  import type { Call } from './call.svelte';

  let { call }: { call: Call } = $props();

  let fullscreenElement = $state<Element | null>(null);
  let announcement = $state('');

  const self = $derived(call.roster.self);
  const sentences = $derived([
    call.devices.media.cameraOn && call.devices.media.camera !== undefined
      ? text.announcements.cameraOn
      : text.announcements.cameraOff,
    call.devices.screen.video === undefined ? text.announcements.notSharing : text.sharing.now,
    self?.hand_raised_at === undefined ? text.announcements.handLowered : text.announcements.handRaised,
    isAway(self) ? text.announcements.away : text.announcements.back,
    text.announcements.layout(text.view.layouts[call.view.layout]),
    call.whiteboards.open === undefined ? whiteboardsText.closed : whiteboardsText.opened(call.whiteboards.open.name),
    call.captions.isShown ? captionsText.shown : captionsText.hidden,
    fullscreenElement === null ? text.announcements.window : text.announcements.fullScreen,
  ]);

  const micStatus = $derived(
    {
      starting: text.devices.starting('microphone'),
      muted: text.controls.muted,
      unmuted: text.controls.unmuted,
      changing: '',
      unknown: '',
    }[micState(call.devices)],
  );

  let before = untrack(() => sentences);
  $effect(() => {
    const changed = sentences.filter((sentence, index) => sentence !== before[index]);
    before = sentences;
    if (changed.length > 0) announcement = changed.join(' ');
  });
  // The chords for the microphone and the camera also work in a dialog.
  $effect(() => announceInDialog(announcement));
  $effect(() => announceInDialog(micStatus));
</script>

<svelte:document bind:fullscreenElement />
<p class="visually-hidden" role="status" data-testid="announcements">{announcement}</p>
<p class="visually-hidden" role="status" data-testid="mic-status">{micStatus}</p>
