<script lang="ts">
  // Plays one audio slot, whichever participant it carries.
  import { playOnSpeaker } from '@plenary/client';

  let { stream, mid, audible }: { stream: MediaStream; mid: string; audible: boolean } = $props();

  let audio: HTMLAudioElement | undefined = $state();
  /** Derived, so that playback restarts only when the stream changes, and not when other slot properties do. */
  const played = $derived(stream);

  $effect(() => {
    // Most browsers allow sound after the click on "Join".
    if (audio !== undefined) return playOnSpeaker(audio, played);
  });
</script>

<audio bind:this={audio} muted={!audible} data-slot-mid={mid}></audio>
