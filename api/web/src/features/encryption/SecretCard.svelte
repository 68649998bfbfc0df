<script lang="ts">
  // The secret of a planned meeting, or ways to get it if this browser doesn't have it.
  import type { MeetingSecret } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import CopyButton from '../../portal/CopyButton.svelte';
  import { isDamaged, saveSecret } from '../../storage/secrets';
  import { encryptionText } from './en';
  import NewSecretButton from './NewSecretButton.svelte';
  import SecretForm from './SecretForm.svelte';

  interface Props {
    meeting: string;
    code: string | undefined;
    isHost: boolean;
    secret: MeetingSecret | undefined;
  }

  let { meeting, code, isHost, secret = $bindable() }: Props = $props();

  const { title, isOn, create, planned } = encryptionText;

  function use(chosen: MeetingSecret): void {
    saveSecret(meeting, chosen);
    secret = chosen;
  }
</script>

<Card {title} testid="details-encryption">
  {#if secret === undefined || isDamaged(secret)}
    <p>{planned.missing}</p>
    <SecretForm {meeting} {code} onenter={use} />
  {:else}
    <p>{isHost ? create.sendYourself : isOn}</p>
    <p class="quiet">{create.keepCopy}</p>
    {#if 'passphrase' in secret}<strong dir="auto" data-testid="passphrase">{secret.passphrase}</strong>{/if}
  {/if}
  <div class="control-row">
    {#if secret && 'passphrase' in secret}<CopyButton value={secret.passphrase} label={planned.copyPassphrase} />{/if}
    {#if isHost}<NewSecretButton replaces onchoose={use} />{/if}
  </div>
</Card>

<style>
  strong {
    overflow-wrap: anywhere;
    user-select: all;
  }
</style>
