<script lang="ts">
  // The user's own camera, mirrored, or their shared screen.
  import { playStream } from '@plenary/client';

  let {
    track,
    isScreen = false,
    onratio,
  }: { track: MediaStreamTrack; isScreen?: boolean; onratio?: (ratio: number) => void } = $props();

  let video: HTMLVideoElement | undefined = $state();
  /** Derived, so that playback restarts only when the track changes, and not when other tile properties do. */
  const played = $derived(track);

  $effect(() => {
    if (video !== undefined) return playStream(video, new MediaStream([played]));
  });
</script>

<video
  class="fill-parent"
  bind:this={video}
  autoplay
  playsinline
  muted
  aria-hidden="true"
  class:screen={isScreen}
  onresize={({ currentTarget }) => onratio?.(currentTarget.videoWidth / currentTarget.videoHeight)}
></video>

<style>
  video {
    width: 100%;
    height: 100%;
    object-fit: cover;
    transform: scaleX(-1);
  }

  .screen {
    object-fit: contain;
    transform: none;
  }
</style>
