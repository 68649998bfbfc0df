<script lang="ts">
  // A form of the account's page, which confirms its success until the user types again.
  import type { Snippet } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import { failureMessage } from '../accounts/entering';

  interface Props {
    save: () => Promise<void>;
    button: { label: string; testid: string };
    confirmation: { text: string; testid: string };
    isSaved?: boolean;
    /** The message for an error, if the general one doesn't fit. */
    explain?: (error: unknown) => string | undefined;
    children: Snippet;
  }

  let { save, button, confirmation, isSaved = false, explain, children }: Props = $props();

  const requests = new Requests((error) => explain?.(error) ?? failureMessage(error));

  async function onsubmit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    isSaved = await requests.create(save);
  }
</script>

<form class="stack" {onsubmit} oninput={() => (isSaved = false)}>
  {@render children()}
  <div class="control-row">
    <button class="button small" data-testid={button.testid}>{button.label}</button>
    <p role="status" data-testid={confirmation.testid}>{isSaved ? confirmation.text : ''}</p>
  </div>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</form>

<style>
  form :global(.pair) {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(18rem, 100%), 1fr));
    gap: 1rem 0.75rem;
  }

  .control-row {
    gap: 0.8rem;
    align-items: center;
  }
</style>
