<script lang="ts">
  // Asks a host for the kind of secret, for a new meeting or to replace a lost one.
  import { canEncrypt, type MeetingSecret } from '@plenary/client';

  import Dialog from '../../ui/Dialog.svelte';
  import { encryptionText } from './en';
  import { newChoice, secretOf } from './new-secret';
  import SecretFields from './SecretFields.svelte';

  interface Props {
    /** The meeting exists, and had another secret. */
    replaces?: boolean;
    onchoose: (secret: MeetingSecret) => void;
    onclose: () => void;
  }

  let { replaces = false, onchoose, onclose }: Props = $props();

  const { create: words, ask } = encryptionText;

  let choice = $state(newChoice());

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    onchoose(secretOf(choice));
    onclose();
  }
</script>

<Dialog title={replaces ? words.newSecret : words.newMeeting} name="new-secret" {onclose}>
  <form class="loose-stack" onsubmit={submit}>
    {#if replaces || canEncrypt()}
      {#if replaces}<p>{words.newSecretHint}</p>{/if}
      <SecretFields bind:choice />
      <button class="button" data-testid="use-secret">{replaces ? words.useNewSecret : words.start}</button>
    {:else}
      <strong>{ask.unsupported}</strong>
      <p>{isSecureContext ? ask.unsupportedHint : ask.insecureHint}</p>
    {/if}
  </form>
</Dialog>

<style>
  form {
    max-width: 28rem;
  }
</style>
