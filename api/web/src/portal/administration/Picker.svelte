<script lang="ts">
  // A field in which the user finds and chooses one person or meeting.
  import { tick } from 'svelte';

  import { portalText } from '../../text/portal';
  import Icon from '../../ui/Icon.svelte';
  import type { Choice } from './choices';
  import { administrationError } from './errors';

  interface Props {
    label: string;
    /** What applies while nothing is chosen. */
    placeholder: string;
    /** The name of the current choice. */
    chosen: string | undefined;
    testid: string;
    find: (text: string) => Promise<Choice[]>;
    onchoose: (choice: Choice | undefined) => void;
  }

  let { label, placeholder, chosen, testid, find, onchoose }: Props = $props();

  const words = portalText.administration;
  const id = $props.id();
  const [MIN_LETTERS, PAUSE_MS] = [2, 200];

  let field: HTMLInputElement | undefined = $state();
  let typed = $state('');
  let choices = $state.raw<readonly Choice[]>([]);
  let active = $state(0);
  let note = $state('');

  $effect(() => {
    const text = typed.trim();
    [choices, active, note] = [[], 0, ''];
    if (text.length < MIN_LETTERS) return;
    const timer = setTimeout(() => void search(text), PAUSE_MS);
    return () => clearTimeout(timer);
  });

  async function search(text: string): Promise<void> {
    const [found] = await Promise.allSettled([find(text)]);
    if (text !== typed.trim()) return;
    if (found.status === 'rejected') note = administrationError(found.reason);
    else [choices, note] = [found.value, found.value.length === 0 ? words.noMatch : ''];
  }

  async function choose(choice: Choice | undefined): Promise<void> {
    typed = '';
    onchoose(choice);
    await tick();
    field?.focus();
  }

  function onkeydown(event: KeyboardEvent): void {
    if (typed === '') return;
    if (event.key === 'Escape') typed = '';
    else if (event.key === 'Enter') void (choices[active] && choose(choices[active]));
    else if (event.key === 'ArrowDown') active = Math.min(active + 1, Math.max(0, choices.length - 1));
    else if (event.key === 'ArrowUp') active = Math.max(active - 1, 0);
    else return;
    event.preventDefault();
  }
</script>

<div class="picker">
  <label class="field">
    <span>{label}</span>
    <input
      role="combobox"
      autocomplete="off"
      maxlength="200"
      aria-autocomplete="list"
      aria-controls={id}
      aria-expanded={choices.length > 0}
      aria-activedescendant={choices.length > 0 ? `${id}-${active}` : undefined}
      readonly={chosen !== undefined}
      {placeholder}
      data-testid={testid}
      bind:this={field}
      bind:value={() => chosen ?? typed, (text) => (typed = text)}
      {onkeydown}
      onblur={() => (typed = '')}
    />
  </label>
  {#if chosen !== undefined}
    <button
      type="button"
      class="icon-button large"
      aria-label={words.clear(label)}
      onclick={() => void choose(undefined)}
    >
      <Icon name="close" size={18} />
    </button>
  {/if}
  <div class="results outlined" class:shown={choices.length > 0 || note !== ''}>
    <ul {id} class="bare-list" role="listbox" aria-label={label} hidden={choices.length === 0}>
      {#each choices as choice, index (choice.id)}
        <!-- The field handles the keyboard, and keeps the focus during a click. -->
        <!-- svelte-ignore a11y_click_events_have_key_events -->
        <li
          id="{id}-{index}"
          role="option"
          aria-selected={index === active}
          onmousedown={(event) => event.preventDefault()}
          onclick={() => void choose(choice)}
        >
          {choice.name}<small class="quiet">{choice.detail}</small>
        </li>
      {/each}
    </ul>
    <p class="quiet" role="status">{note}</p>
  </div>
</div>

<style>
  .picker {
    position: relative;
  }

  input[readonly] {
    padding-inline-end: 2.75rem;
    text-overflow: ellipsis;
  }

  button {
    position: absolute;
    inset-inline-end: 2px;
    bottom: 2px;
  }

  .results {
    position: absolute;
    inset-inline: 0;
    z-index: 2;
    margin-top: 4px;
    overflow: hidden;
    overflow-wrap: anywhere;
    box-shadow: var(--lift);
  }

  /* A dialog would cut off a list that floats. */
  :global(dialog) .results {
    position: static;
    box-shadow: none;
  }

  .results:not(.shown) {
    border: 0;
    box-shadow: none;
  }

  li,
  p:not(:empty) {
    display: grid;
    padding: 0.5rem 0.9rem;
  }

  li:hover,
  [aria-selected='true'] {
    background: var(--sunken);
    cursor: pointer;
  }
</style>
