<script lang="ts">
  // Tells the user during a call that the device can't keep up with the background. Only the user turns it off.
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import type { Backgrounds } from './backgrounds.svelte';
  import { backgroundsText } from './en';

  let { backgrounds }: { backgrounds: Backgrounds } = $props();

  let isDismissed = $state(false);
</script>

{#if backgrounds.status?.state === 'overloaded' && !isDismissed}
  <div class="banner" data-testid="background-overload">
    <Icon name="warning" size={20} />
    <p>{backgroundsText.overloaded}</p>
    <button type="button" onclick={() => backgrounds.choose('none')}>{backgroundsText.continueWithout}</button>
    <button type="button" onclick={() => (isDismissed = true)}>{text.controls.dismiss}</button>
  </div>
{/if}
