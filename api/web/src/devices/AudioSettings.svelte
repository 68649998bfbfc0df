<script lang="ts">
  // The audio tab of the settings dialog.
  import DeviceSelect from './DeviceSelect.svelte';
  import LevelMeter from './LevelMeter.svelte';
  import type { LocalMedia } from './media.svelte';

  let { media }: { media: LocalMedia } = $props();
</script>

<DeviceSelect {media} kind="microphone" />
{#if media.microphone}<LevelMeter track={media.microphone} />{/if}
