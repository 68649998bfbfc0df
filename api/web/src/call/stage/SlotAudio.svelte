<script lang="ts">
  // Plays one audio slot, whichever participant it carries.
  import { playOnSpeaker, speakerElement } from '@plenary/client';

  let { stream, mid, audible }: { stream: MediaStream; mid: string; audible: boolean } = $props();

  /** Derived, so that playback restarts only when the stream changes, and not when other slot properties do. */
  const played = $derived(stream);

  function play(holder: HTMLElement): () => void {
    const audio = speakerElement();
    holder.replaceChildren(audio);
    $effect(() => {
      audio.muted = !audible;
      audio.dataset.slotMid = mid;
    });
    // Most browsers allow sound after the click on "Join".
    return playOnSpeaker(audio, played);
  }
</script>

<div {@attach play} hidden></div>
