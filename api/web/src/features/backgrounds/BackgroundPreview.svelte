<script lang="ts">
  // The camera with its background, and what the effect is doing.
  import DeviceErrorNotice from '../../devices/DeviceErrorNotice.svelte';
  import SettingsPreview from '../../devices/SettingsPreview.svelte';
  import type { Backgrounds } from './backgrounds.svelte';
  import { backgroundsText } from './en';

  let { backgrounds, isPrivate }: { backgrounds: Backgrounds; isPrivate: boolean } = $props();

  const { media, status, problem, isLoading } = $derived(backgrounds);
  const error = $derived(media.cameraOn ? media.cameraError : undefined);
  const note = $derived.by(() => {
    if (isLoading) return backgroundsText.loading;
    if (problem !== undefined) return backgroundsText[problem];
    if (isPrivate) return backgroundsText.onlyYou;
    return status?.state === 'reduced' || status?.state === 'overloaded' ? backgroundsText[status.state] : '';
  });
</script>

{#if error}
  <!-- The picker offers "None" itself, so the notice needs no alternative. -->
  <DeviceErrorNotice error={{ cause: error.cause, fix: error.fix }} onretry={() => void media.setCamera(true)} />
{:else}
  <SettingsPreview {media} />
{/if}
<p role="status" class:visually-hidden={!media.cameraOn && note === ''} data-testid="background-status">{note}</p>

<style>
  p {
    /* The choices must not move under the pointer when a note appears. */
    min-height: 2.8em;
    color: var(--quiet);
    font-size: 0.85rem;
    line-height: 1.4;
    text-align: center;
  }
</style>
