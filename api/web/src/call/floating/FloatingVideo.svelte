<script lang="ts">
  // Plays the floating tile's video. The element stays the same when the tile changes.
  import { playStream, type VideoSource } from '@plenary/client';

  import type { Call } from '../call.svelte';

  let { call, video = $bindable() }: { call: Call; video?: HTMLVideoElement | undefined } = $props();

  // Derived one by one, so that playback doesn't restart when other properties of the tile change.
  const participant = $derived(call.floating.tile?.participant);
  const source: VideoSource | undefined = $derived(call.floating.tile?.source);
  const own = $derived(call.floating.tile?.self === true ? call.devices.media.camera : undefined);

  $effect(() => {
    if (video === undefined || participant === undefined) return;
    return own === undefined
      ? call.meeting.attach(video, participant, source)
      : playStream(video, new MediaStream([own]));
  });
</script>

<video class="fill-parent" bind:this={video} playsinline muted aria-hidden="true" class:own={own !== undefined}></video>

<style>
  video {
    width: 100%;
    height: 100%;
    object-fit: contain;
  }

  .own {
    transform: scaleX(-1);
  }
</style>
