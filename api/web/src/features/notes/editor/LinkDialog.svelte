<script lang="ts">
  // Asks for the address of a link.
  import Dialog from '../../../ui/Dialog.svelte';
  import { parseAddress } from './address';
  import { editorTexts } from './texts.svelte';

  interface Props {
    /** Empty for a new link. */
    href: string;
    /** Without an address, the link is removed. */
    onsave: (href: string | undefined) => void;
    onclose: () => void;
  }

  let { href, onsave, onclose }: Props = $props();

  const words = $derived(editorTexts.notesEditor);
  const id = $props.id();
  let input = $derived(href);
  let isBad = $state(false);

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    const address = parseAddress(input);
    isBad = address === undefined;
    if (!isBad) onsave(address);
  }
</script>

<Dialog title={words.tools.link} name="notes-link" {onclose}>
  <form class="loose-stack" onsubmit={submit}>
    <label class="field">
      <span>{words.address}</span>
      <input
        dir="ltr"
        inputmode="url"
        autocapitalize="off"
        autocomplete="off"
        spellcheck="false"
        aria-invalid={isBad}
        aria-describedby={id}
        data-testid="notes-link-address"
        bind:value={input}
      />
    </label>
    {#if isBad}<p class="error-text" role="alert">{words.badAddress}</p>{/if}
    <p {id} class="field-hint">{words.linkHint}</p>
    <div class="wrap-row">
      <button class="button">{words.saveLink}</button>
      {#if href !== ''}
        <button type="button" class="button plain" onclick={() => onsave(undefined)}>{words.removeLink}</button>
      {/if}
    </div>
  </form>
</Dialog>

<style>
  form {
    max-width: 26rem;
  }
</style>
