<script lang="ts">
  // Explains why screen sharing failed. Often only the audio capture is the cause.
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import type { DeviceControls } from './controls.svelte';

  let { devices }: { devices: DeviceControls } = $props();

  const error = $derived(devices.screen.error);
</script>

<div role="status">
  {#if error}
    <div class="banner" data-testid="screen-error">
      <Icon name="warning" size={20} />
      <p><strong>{error.cause}</strong> {error.fix}</p>
      {#if error.withAudio}
        <button type="button" class="primary" onclick={() => void devices.shareScreen(true, { audio: false })}>
          {text.sharing.withoutSound}
        </button>
      {/if}
      <button type="button" onclick={() => void devices.shareScreen(true, { audio: error.withAudio })}>
        {text.devices.tryAgain}
      </button>
      <button type="button" onclick={() => (devices.screen.error = undefined)}>{text.controls.dismiss}</button>
    </div>
  {/if}
</div>
