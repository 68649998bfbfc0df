<script lang="ts">
  // Says why this device is silent, and offers to move the sound here.
  import { otherDeviceText as words } from '../../features/participants/en-live';
  import Icon from '../../ui/Icon.svelte';
  import type { SoundState } from './sound.svelte';

  let { sound }: { sound: SoundState } = $props();
</script>

<div role="status">
  {#if !sound.isHere}
    <div class="banner" data-testid="other-device">
      <Icon name="sound-off" size={20} />
      <p>{words.hasSound}</p>
      {#if sound.otherDevice}
        <button type="button" class="primary" data-testid="take-sound" onclick={() => void sound.take()}>
          {words.takeSound}
        </button>
      {/if}
    </div>
  {/if}
</div>
