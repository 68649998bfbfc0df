<script lang="ts">
  // A dialog that sends one request, and closes if it succeeds. The first of its buttons also answers Enter.
  import type { Snippet } from 'svelte';

  import { errorMessage } from '../rest/errors';
  import { Requests } from '../rest/requests.svelte';
  import Dialog from '../ui/Dialog.svelte';

  export interface Choice {
    label: string;
    testid: string;
    isSevere?: boolean;
    isDisabled?: boolean;
    run: () => Promise<void>;
  }

  interface Props {
    title: string;
    name: string;
    choices: Choice[];
    /** The label of the button that changes nothing. */
    dismiss: string;
    /** For a caller that replaces the dialog with the result. */
    staysOpen?: boolean;
    /** The message for an error, if the general one doesn't fit. */
    explain?: (error: unknown) => string | undefined;
    onclose: () => void;
    children: Snippet;
  }

  let { title, name, choices, dismiss, staysOpen = false, explain, onclose, children }: Props = $props();

  const requests = new Requests((error) => explain?.(error) ?? errorMessage(error));

  async function submit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const choice = choices.find(({ testid }) => testid === event.submitter?.dataset['testid']);
    if (choice && (await requests.create(choice.run)) && !staysOpen) onclose();
  }
</script>

<Dialog {title} {name} {onclose}>
  <form class="stack" onsubmit={(event) => void submit(event)}>
    {@render children()}
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
    <div class="control-row">
      {#each choices as { label, testid, isSevere, isDisabled } (testid)}
        <button class="button small" class:danger={isSevere} disabled={isDisabled} data-testid={testid}>{label}</button>
      {/each}
      <button type="button" class="button plain small" onclick={onclose}>{dismiss}</button>
    </div>
  </form>
</Dialog>

<style>
  form {
    width: 30rem;
    max-width: 100%;
  }
</style>
