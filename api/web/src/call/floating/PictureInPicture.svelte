<script lang="ts">
  // Fills the picture-in-picture window, or floats a video element in browsers that have no such window.
  import { floatVideo } from '@plenary/client';
  import { mount, onDestroy, unmount } from 'svelte';

  import type { Call } from '../call.svelte';
  import { stageParts } from '../stage/parts';
  import FloatingVideo from './FloatingVideo.svelte';

  let { call }: { call: Call } = $props();

  const { floating } = $derived(call);
  let video: HTMLVideoElement | undefined = $state();

  $effect(() => {
    const FloatingWindow = stageParts.module?.FloatingWindow;
    if (floating.window === undefined || FloatingWindow === undefined) return;
    const content = mount(FloatingWindow, { target: floating.window.document.body, props: { call } });
    return () => void unmount(content);
  });

  $effect(() => {
    const element = video;
    if (!element) return;
    element.addEventListener('leavepictureinpicture', () => floating.close());
    floatVideo(element).catch(() => floating.fail());
    return () => {
      if (document.pictureInPictureElement === element) void document.exitPictureInPicture();
    };
  });

  $effect(() => {
    // The last video has ended.
    if (floating.isOpen && !floating.isAvailable) floating.close();
  });

  onDestroy(() => floating.close());
</script>

{#if floating.isOpen && floating.window === undefined}
  <div class="visually-hidden"><FloatingVideo {call} bind:video /></div>
{/if}
