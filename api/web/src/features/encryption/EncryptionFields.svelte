<script lang="ts">
  // The part of the scheduling form that turns encryption on.
  import Card from '../../portal/Card.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { encryptionText } from './en';
  import type { SecretChoice } from './new-secret';
  import SecretFields from './SecretFields.svelte';

  interface Props {
    isOn: boolean;
    choice: SecretChoice;
    /** The meeting is already encrypted, and keeps its secret. */
    wasOn: boolean;
    isLive: boolean;
  }

  let { isOn = $bindable(), choice = $bindable(), wasOn, isLive }: Props = $props();

  const { title, create: words } = encryptionText;

  function set(on: boolean): Promise<boolean> {
    isOn = on;
    return Promise.resolve(true);
  }
</script>

<Card>
  {#if isLive}
    <p class="quiet">{words.fixedWhileLive}</p>
  {:else}
    <Switch label={title} on={isOn} testid="schedule-encryption" onchange={set} />
  {/if}
  {#if isOn && !wasOn}<SecretFields bind:choice />{/if}
</Card>
