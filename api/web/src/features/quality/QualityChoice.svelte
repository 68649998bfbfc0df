<script lang="ts">
  // Chooses the size of the user's video among those that the camera has.
  import { CAMERA_HEIGHTS, cameraHeights, type CameraHeight, type CameraQuality } from '@plenary/client';

  import type { LocalMedia } from '../../devices/media.svelte';
  import type { CameraSize } from './camera-size.svelte';
  import { videoQualityText } from './en';

  let { media, size }: { media: LocalMedia; size: CameraSize } = $props();

  /** The sizes of the last open camera. They stay while it restarts in another size. */
  let heights = $state.raw<CameraHeight[] | undefined>();
  $effect.pre(() => {
    const camera = media.rawTrack('camera');
    if (camera !== undefined) heights = cameraHeights(camera);
  });

  const offered = $derived(
    (heights ?? CAMERA_HEIGHTS.filter((one) => one === size.choice)).filter((one) => one <= size.maxHeight),
  );
  /** A size that was chosen for another camera or server gives the nearest one here. */
  const shown = $derived.by((): CameraQuality => {
    const { choice } = size;
    return choice === 'auto' ? choice : (offered.filter((one) => one <= choice).at(-1) ?? 'auto');
  });
  const hint = $derived.by(() => {
    if (heights === undefined) return videoQualityText.cameraOff;
    return shown !== 'auto' && shown > 720 ? videoQualityText.largeHint : videoQualityText.hint;
  });
</script>

<div class="field">
  <label class="field">
    <span>{videoQualityText.label}</span>
    <select
      data-testid="video-quality"
      aria-describedby="video-quality-hint"
      bind:value={() => shown, (choice) => size.choose(choice)}
    >
      {#each ['auto' as const, ...offered] as choice (choice)}
        <option value={choice}>{videoQualityText.choices[choice]}</option>
      {/each}
    </select>
  </label>
  <p class="field-hint" id="video-quality-hint">
    {hint}
    {#if heights?.some((one) => one > size.maxHeight)}{videoQualityText.limited(size.maxHeight)}{/if}
  </p>
</div>
