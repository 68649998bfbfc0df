<script lang="ts">
  // Opens the dialog in which a host chooses a secret. The dialog is loaded on demand.
  import type { MeetingSecret } from '@plenary/client';

  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import { encryptionText } from './en';

  interface Props {
    /** The meeting exists, and had another secret. */
    replaces?: boolean;
    isBusy?: boolean;
    onchoose: (secret: MeetingSecret) => void;
  }

  let { replaces = false, isBusy = false, onchoose }: Props = $props();

  const words = encryptionText.create;

  let isOpen = $state(false);
</script>

<button
  type="button"
  class="button plain"
  class:small={replaces}
  aria-haspopup="dialog"
  aria-disabled={isBusy}
  data-testid={replaces ? 'new-secret' : 'create-encrypted'}
  onclick={() => (isOpen = !isBusy)}
>
  <Icon name={replaces ? 'key' : 'lock'} size={replaces ? 18 : 20} />{replaces ? words.newSecret : words.newMeeting}
</button>
{#if isOpen}
  {#await import('./NewSecretDialog.svelte') then { default: NewSecretDialog }}
    <NewSecretDialog {replaces} {onchoose} onclose={() => (isOpen = false)} />
  {:catch}
    <p role="alert">{text.app.pageNotLoadedHint}</p>
  {/await}
{/if}
