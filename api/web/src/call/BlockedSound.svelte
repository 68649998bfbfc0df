<script lang="ts">
  // Asks for a click if the browser blocks the call's sound. That happens after a reload, which has no click on "Join".
  import { onNextInteraction } from '@plenary/client';

  import { text } from '../text';
  import Icon from '../ui/Icon.svelte';
  import type { Call } from './call.svelte';

  let { call }: { call: Call } = $props();

  let isBlocked = $state(false);

  function play(): void {
    for (const audio of document.querySelectorAll<HTMLAudioElement>('audio[data-slot-mid]')) {
      if (audio.muted) continue;
      audio.play().then(
        () => (isBlocked = false),
        (error: unknown) => (isBlocked ||= (error as Error).name === 'NotAllowedError'),
      );
    }
  }

  $effect(() => {
    // An open microphone lifts the block too.
    void [call.streams, call.sound.isHere, call.devices.media.microphone];
    // In a later task, when the slots have their elements.
    const timer = setTimeout(play);
    return () => clearTimeout(timer);
  });
  $effect(() => (isBlocked ? onNextInteraction(play) : undefined));
</script>

{#if isBlocked}
  <div class="banner" role="alert">
    <Icon name="sound-off" size={20} />
    <p>{text.connection.soundBlocked}</p>
    <button type="button" class="primary" data-testid="play-sound" onclick={play}>{text.connection.playSound}</button>
  </div>
{/if}
