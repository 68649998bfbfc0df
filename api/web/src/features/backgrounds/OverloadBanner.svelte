<script lang="ts">
  // Tells the user during a call that the device can't keep up with the background. Only the user turns it off.
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import type { Backgrounds } from './backgrounds.svelte';

  let { backgrounds }: { backgrounds: Backgrounds } = $props();

  let isDismissed = $state(false);
</script>

{#if backgrounds.status?.state === 'overloaded' && !isDismissed}
  <div class="banner" data-testid="background-overload">
    <Icon name="warning" size={20} />
    <p>{text.backgrounds.overloaded}</p>
    <button type="button" onclick={() => backgrounds.choose('none')}>{text.backgrounds.continueWithout}</button>
    <button type="button" onclick={() => (isDismissed = true)}>{text.hosts.dismiss}</button>
  </div>
{/if}
