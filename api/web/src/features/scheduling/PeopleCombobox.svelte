<script lang="ts">
  // The field that finds people by name and takes pasted addresses (WAI-ARIA combobox with a list of suggestions).
  import { isComposing } from '../../ui/composing';
  import { schedulingText } from './en-portal';
  import type { PeoplePicker } from './people-picker.svelte';
  import PersonLine from './PersonLine.svelte';

  let { picker }: { picker: PeoplePicker } = $props();

  const words = schedulingText.people;
  const id = $props.id();
  /** The pause in typing after which the directory is searched. */
  const PAUSE_MS = 150;

  let hasFocus = $state(false);
  // Suggestions may arrive after the user has left the field.
  const isOpen = $derived(hasFocus && picker.suggestions.length > 0);
  let input: HTMLInputElement | undefined = $state();
  let timer: ReturnType<typeof setTimeout> | undefined;

  export function focus(): void {
    input?.focus();
  }

  function type(text: string): void {
    picker.type(text);
    clearTimeout(timer);
    timer = setTimeout(() => void picker.search(), PAUSE_MS);
  }

  function onkeydown(event: KeyboardEvent): void {
    const { key } = event;
    if (isComposing(event)) return;
    if (key === 'Enter') void picker.confirm();
    else if (key === 'Escape') picker.close();
    else if ((key === ',' || key === ';') && picker.text.includes('@')) void picker.commit();
    else if (key === 'ArrowDown' && !isOpen) void picker.search();
    else if (key === 'ArrowDown' || key === 'ArrowUp') picker.move(key === 'ArrowDown' ? 1 : -1);
    else return;
    event.preventDefault();
  }

  // A text field would drop the line breaks of a pasted list.
  function onpaste(event: ClipboardEvent & { currentTarget: HTMLInputElement }): void {
    const pasted = event.clipboardData?.getData('text/plain') ?? '';
    if (!/\S@|[\n\t]/u.test(pasted.trim())) return;
    event.preventDefault();
    const { value, selectionStart: from, selectionEnd: to } = event.currentTarget;
    const parts = [value.slice(0, from ?? 0), pasted, value.slice(to ?? 0)];
    void picker.commit(parts.join('\n'));
  }

  function onblur(): void {
    hasFocus = false;
    clearTimeout(timer);
    picker.close();
    // Switching to another window, for example to look up the rest of an address, leaves the text as it is.
    if (picker.text.includes('@') && document.hasFocus()) void picker.commit();
  }
</script>

<div class="field">
  <div class="anchor">
    <label class="field">
      <span>{words.add}</span>
      <input
        bind:this={input}
        bind:value={() => picker.text, type}
        role="combobox"
        aria-autocomplete="list"
        aria-expanded={isOpen}
        aria-controls="{id}-list"
        aria-activedescendant={picker.active >= 0 ? `${id}-${picker.active}` : undefined}
        aria-describedby="{id}-hint"
        autocomplete="off"
        autocapitalize="off"
        spellcheck="false"
        enterkeyhint="done"
        placeholder={picker.maySearch ? words.placeholder : undefined}
        data-testid="invitee-input"
        {onkeydown}
        {onpaste}
        onfocus={() => (hasFocus = true)}
        {onblur}
      />
    </label>
    <ul id="{id}-list" class="outlined bare-list" role="listbox" aria-label={words.suggestions} hidden={!isOpen}>
      {#each picker.suggestions as person, position (person.id)}
        <!-- The focus stays in the field, which handles the keys. -->
        <!-- svelte-ignore a11y_click_events_have_key_events -->
        <li
          id="{id}-{position}"
          role="option"
          aria-selected={position === picker.active}
          data-testid="suggestion"
          onmousedown={(event) => event.preventDefault()}
          onclick={() => picker.choose(person)}
        >
          <PersonLine {person} />
        </li>
      {/each}
    </ul>
  </div>
  <p class="quiet">
    <span id="{id}-hint">{picker.maySearch ? words.hint : words.addressesHint}</span>
    <span role="status" data-testid="invitee-status">{picker.status}</span>
  </p>
  {#if picker.error !== ''}<p class="error-text" role="alert">{picker.error}</p>{/if}
</div>

<style>
  .anchor {
    position: relative;
  }

  ul {
    position: absolute;
    z-index: 2;
    inset-inline: 0;
    top: calc(100% + 4px);
    padding: 0.3rem;
    box-shadow: var(--lift);
  }

  li {
    padding: 0.1rem 0.6rem;
    border-radius: var(--radius-s);
    cursor: pointer;
  }

  li:hover,
  li[aria-selected='true'] {
    background: var(--sunken);
  }

  li[aria-selected='true'] {
    outline: 2px solid var(--accent);
    outline-offset: -2px;
  }

  p {
    font-size: 0.875rem;
  }

  [role='status'] {
    color: var(--text);
    font-weight: 550;
  }
</style>
