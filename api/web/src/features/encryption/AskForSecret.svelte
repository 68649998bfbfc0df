<script lang="ts">
  // The page for someone who can't join an encrypted meeting yet: they lack its secret, they have two, or their
  // browser can't encrypt.
  import { canEncrypt, type MeetingPreview } from '@plenary/client';

  import { isDamaged } from '../../storage/secrets';
  import Message from '../../ui/Message.svelte';
  import { encryptionText } from './en';
  import type { EncryptionState } from './encryption.svelte';
  import NewSecretButton from './NewSecretButton.svelte';
  import SecretForm from './SecretForm.svelte';

  let {
    encryption,
    meeting,
    preview,
  }: { encryption: EncryptionState; meeting: string; preview: MeetingPreview | undefined } = $props();

  const words = encryptionText.ask;
  const isOptional = $derived(preview?.e2ee === false);
  const problem = $derived(encryption.secret && isDamaged(encryption.secret) ? 'damaged' : undefined);
</script>

{#snippet withoutEncryption()}
  {#if isOptional}
    <button
      type="button"
      class="button plain small"
      data-testid="drop-secret"
      onclick={() => encryption.use(undefined)}
    >
      {words.withoutEncryption}
    </button>
  {/if}
{/snippet}

{#if canEncrypt() && encryption.offered}
  {@const choice = encryptionText.replace}
  <Message title={choice.title} details={choice.hint}>
    <button type="button" class="button" data-testid="keep-secret" onclick={() => encryption.use(encryption.secret)}>
      {choice.keep}
    </button>
    <button
      type="button"
      class="button plain"
      data-testid="replace-secret"
      onclick={() => encryption.use(encryption.offered)}
    >
      {choice.use}
    </button>
  </Message>
{:else if canEncrypt()}
  <Message title={isOptional ? encryptionText.title : words.title} details={isOptional ? '' : words.hint}>
    <div class="form">
      <SecretForm {meeting} code={preview?.code} {problem} onenter={(secret) => encryption.use(secret)} />
      <div class="control-row">
        {#if preview?.isHost && !isOptional}
          <NewSecretButton replaces onchoose={(secret) => encryption.use(secret)} />
        {/if}
        {@render withoutEncryption()}
        {#if encryption.isChanging}
          <button type="button" class="button plain small" onclick={() => (encryption.isChanging = false)}>
            {words.cancel}
          </button>
        {/if}
      </div>
    </div>
  </Message>
{:else}
  <Message title={words.unsupported} details={isSecureContext ? words.unsupportedHint : words.insecureHint}>
    {@render withoutEncryption()}
  </Message>
{/if}

<style>
  .form {
    display: grid;
    gap: 0.75rem;
    width: min(28rem, 85vw);
  }

  .control-row {
    justify-content: center;
  }
</style>
