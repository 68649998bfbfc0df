<script lang="ts">
  // Connects a call to the device it runs on: the wake lock, the browser's call controls, picture-in-picture, and
  // notices about changes that the user didn't make.
  import { handleCallActions, keepScreenOn, showCallState } from '@plenary/client';
  import { onMount, untrack } from 'svelte';

  import { text } from '../text';
  import type { Call } from './call.svelte';
  import PictureInPicture from './floating/PictureInPicture.svelte';

  let { call }: { call: Call } = $props();

  const { devices, notices } = $derived(call);
  const { media } = $derived(devices);

  onMount(keepScreenOn);

  onMount(() =>
    handleCallActions({
      togglemicrophone: () => void devices.chooseMic(!media.isOn('microphone')),
      togglecamera: () => void devices.chooseCamera(!media.isOn('camera')),
      hangup: () => void call.meeting.leave(),
      enterpictureinpicture: () => void call.floating.open(),
    }),
  );
  $effect(() => showCallState({ microphone: media.isOn('microphone'), camera: media.isOn('camera') }));

  // Until the roster has arrived, a second device that was reloaded doesn't know whether it had the sound.
  const isSilent = $derived(call.roster.self !== undefined && !call.sound.isHere);
  $effect(() => {
    if (isSilent) untrack(() => void devices.setMic(false));
  });

  onMount(() => {
    media.onswitch = (kind, name) =>
      notices.show({ key: `switched-${kind}`, title: text.devices.switched[kind], text: name });
    return () => (media.onswitch = undefined);
  });

  $effect(() => {
    const { failure } = media.audio;
    const { failures, fellBack } = text.audioProcessing;
    if (failure !== undefined) notices.show({ key: 'noise', title: failures[failure], text: fellBack });
  });
</script>

<PictureInPicture {call} />
