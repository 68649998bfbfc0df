<script lang="ts">
  // A menu item's prompt, which asks for confirmation or for text input.
  import { text } from '../text';
  import type { MenuItem } from './menu-item';

  interface Props {
    item: MenuItem;
    onanswer: (value: string, hasOption: boolean) => void;
    oncancel: () => void;
  }

  let { item, onanswer, oncancel }: Props = $props();

  let form: HTMLFormElement | undefined = $state();
  // The prompt starts from the item's current value.
  // svelte-ignore state_referenced_locally
  let value = $state(item.value ?? '');
  let hasOption = $state(false);
  const hasField = $derived(item.value !== undefined);

  $effect(() => {
    const first = form?.querySelector<HTMLElement>('.text-input, button');
    first?.focus();
    if (first instanceof HTMLInputElement) first.select();
  });

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    if (!hasField || value.trim() !== '') onanswer(value.trim(), hasOption);
  }
</script>

<form bind:this={form} onsubmit={submit}>
  <label class="tight-stack">
    <span>{item.question}</span>
    {#if hasField}<input class="text-input" bind:value maxlength="100" autocomplete="off" data-testid="answer" />{/if}
  </label>
  {#if item.hint}<p class="panel-hint">{item.hint}</p>{/if}
  {#if item.option}
    <label class="option flex-row">
      <input type="checkbox" bind:checked={hasOption} data-testid="option" />{item.option}
    </label>
  {/if}
  <div class="control-row">
    <button type="submit" class="button small" class:danger={item.isSevere} data-testid="confirm">{item.label}</button>
    <button type="button" class="button plain small" onclick={oncancel}>{text.controls.cancel}</button>
  </div>
</form>

<style>
  form {
    display: grid;
    gap: 0.7rem;
    width: min(20rem, 86vw);
    padding: 0.7rem;
  }

  label {
    font-weight: 600;
    overflow-wrap: anywhere;
  }

  .option {
    gap: 0.5rem;
    min-height: 32px;
    font-weight: normal;
  }
</style>
