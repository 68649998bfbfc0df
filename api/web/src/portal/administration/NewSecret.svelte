<script lang="ts">
  // A secret that is shown only once. It can have several lines.
  import { onMount } from 'svelte';

  import { portalText } from '../../text/portal';
  import CopyButton from '../CopyButton.svelte';

  let { label, hint, secret, ondone }: { label: string; hint: string; secret: string; ondone: () => void } = $props();

  const words = portalText.administration;
  const rows = $derived(secret.split('\n').length);
  let field: HTMLInputElement | HTMLTextAreaElement | undefined = $state();
  onMount(() => field?.focus());
</script>

<div class="secret warn-colours">
  <label class="field">
    <span>{label}</span>
    {#if rows === 1}
      <input readonly value={secret} data-testid="secret" bind:this={field} onfocus={() => field?.select()} />
    {:else}
      <textarea
        class="outlined"
        readonly
        dir="ltr"
        {rows}
        value={secret}
        data-testid="secret"
        bind:this={field}
        onfocus={() => field?.select()}></textarea>
    {/if}
  </label>
  <p>{hint}</p>
  <div class="control-row">
    <CopyButton value={secret} label={words.copy} testid="copy-secret" />
    <button type="button" class="button plain small" data-testid="secret-done" onclick={ondone}>{words.done}</button>
  </div>
</div>

<style>
  .secret {
    display: grid;
    gap: 0.7rem;
    padding: 1rem;
    border-radius: var(--radius-s);
  }

  .field > span {
    color: inherit;
  }

  input,
  textarea {
    color: var(--text);
    font-family: ui-monospace, monospace;
  }

  textarea {
    width: 100%;
    padding: 0.7rem 0.9rem;
    font-size: inherit;
    white-space: pre;
    resize: none;
  }
</style>
