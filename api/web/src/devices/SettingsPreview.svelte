<script lang="ts">
  // The user's camera in the settings dialog.
  import { text } from '../text';
  import CameraView from './CameraView.svelte';
  import type { LocalMedia } from './media.svelte';

  let { media }: { media: LocalMedia } = $props();
</script>

<div class="centred" data-testid="settings-preview">
  {#if media.camera}
    <CameraView track={media.camera} />
  {:else if media.isOn('camera')}
    {text.devices.starting('camera')}
  {:else}
    {(media.cameraOn ? media.cameraError?.cause : undefined) ?? text.prejoin.cameraOff}
  {/if}
</div>

<style>
  div {
    position: relative;
    justify-self: center;
    width: min(100%, 24rem);
    aspect-ratio: 16 / 9;
    padding: 1rem;
    overflow: clip;
    border-radius: var(--radius-m);
    background: var(--sunken);
    text-align: center;
  }
</style>
