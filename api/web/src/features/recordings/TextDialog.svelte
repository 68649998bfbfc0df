<script lang="ts">
  // Lets a host change or delete a short text: a line of the transcript, or a point of the summary.
  import type { Snippet } from 'svelte';

  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { recordingsText } from './en-portal';

  interface Props {
    title: string;
    /** The text to begin with. */
    value: string;
    maxlength: number;
    /** Turns a failure into a message. */
    explain?: (error: unknown) => string;
    onsave: (text: string) => Promise<void>;
    /** Undefined for a new text. */
    ondelete: (() => Promise<void>) | undefined;
    onclose: () => void;
    /** More fields. */
    children?: Snippet;
  }

  let { title, value, maxlength, explain = errorMessage, onsave, ondelete, onclose, children }: Props = $props();

  const { edit: words, manage } = recordingsText;
  const requests = new Requests((error) => explain(error));
  // svelte-ignore state_referenced_locally
  let typed = $state(value);
  const text = $derived(typed.replaceAll(/\s*\n\s*/gu, ' ').trim());

  async function finish(send: () => Promise<void>): Promise<void> {
    if (await requests.create(send)) onclose();
  }

  function save(event: Event): void {
    event.preventDefault();
    if (text !== '') void finish(() => onsave(text));
  }
</script>

<Dialog {title} name="text" {onclose}>
  <form class="small-stack one-column" onsubmit={save}>
    <label class="field">
      <span>{words.text}</span>
      <textarea
        class="text-area"
        rows="4"
        dir="auto"
        {maxlength}
        data-testid="edited-text"
        bind:value={typed}
        onkeydown={(event) => event.key === 'Enter' && !event.isComposing && save(event)}></textarea>
    </label>
    {@render children?.()}
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
    <div class="control-row">
      <button class="button small" disabled={text === ''} data-testid="save-text">{words.save}</button>
      {#if ondelete}
        <ConfirmButton
          label={manage.deleteNow}
          question={words.removeQuestion}
          confirm={manage.deleteNow}
          testid="delete-text"
          confirmtestid="delete-text-now"
          onconfirm={() => void finish(ondelete)}
        />
      {/if}
    </div>
  </form>
</Dialog>

<style>
  form {
    width: 30rem;
    max-width: 100%;
  }
</style>
