<script lang="ts">
  // A menu beside its parent element, which also contains the opening button. Arrow keys move through the items; focus
  // returns to the button.
  import { onMount, type Snippet } from 'svelte';

  import { text } from '../text';
  import ActionQuestion from './ActionQuestion.svelte';
  import { isComposing } from './composing';
  import { logicalKey } from './direction';
  import Icon from './Icon.svelte';
  import { ariaShortcut, hintFor } from './key-names';
  import { groupsOf, type MenuItem } from './menu-item';
  import { besideParent } from './menu-position';

  interface Props {
    label: string;
    items: readonly MenuItem[];
    onclose: () => void;
    /** In a submenu: returns to its menu. */
    onback?: () => void;
    /** More items above the list, with the role `menuitem`. */
    top?: Snippet;
    /** Whether the names of the groups are visible. Screen readers always announce them. */
    headings?: boolean;
    /** Whether the shortcuts of the call work while the menu has the focus. */
    shortcuts?: boolean;
    testid?: string;
  }

  let { label, items, onclose, onback, top, headings = false, shortcuts = true, testid }: Props = $props();

  let menu: HTMLElement | undefined = $state();
  /** The chosen item, while its prompt is shown. */
  let asking = $state.raw<MenuItem | undefined>();
  const entries = (): HTMLElement[] => [...(menu?.querySelectorAll<HTMLElement>('[role^=menuitem]') ?? [])];

  onMount(() => {
    // Use the top layer where browsers support it, so that the menu is neither covered nor clipped.
    if (menu !== undefined && 'showPopover' in menu) menu.showPopover();
    (entries().find((entry) => entry.matches('[role=menuitemradio][aria-checked=true]')) ?? entries()[0])?.focus();
  });

  function close(): void {
    menu?.parentElement?.querySelector('button')?.focus();
    onclose();
  }

  function choose(item: MenuItem): void {
    if (item.question === undefined) run(item, '');
    else asking = item;
  }

  function run(item: MenuItem, value: string, hasOption = false): void {
    // Close first, because the action may move the focus elsewhere.
    close();
    item.run(value, hasOption);
  }

  function onkeydown(event: KeyboardEvent): void {
    if (!shortcuts) event.stopPropagation();
    if (isComposing(event)) return;
    const all = entries();
    const at = all.findIndex((entry) => entry === document.activeElement);
    const to = {
      ArrowDown: at + 1,
      ArrowRight: at + 1,
      ArrowUp: at - 1,
      ArrowLeft: at - 1,
      Home: 0,
      End: -1,
    }[logicalKey(event)];
    if (event.key === 'Escape') close();
    else if (asking !== undefined) return;
    else if (event.key === 'Tab') return close();
    else if (logicalKey(event) === 'ArrowRight' && all[at]?.hasAttribute('aria-haspopup')) all[at].click();
    else if (logicalKey(event) === 'ArrowLeft' && onback) onback();
    else if (to !== undefined) all.at(to % all.length)?.focus();
    else return;
    event.preventDefault();
  }

  const isOutside = (target: EventTarget | null): boolean =>
    target instanceof Node && menu?.parentElement?.contains(target) === false;
</script>

{#snippet entry(item: MenuItem)}
  {@const checked = item.checked ?? item.isChecked}
  {@const key = hintFor(item.shortcut)}
  <button
    type="button"
    class="flex-row inset-focus"
    role={checked === undefined ? 'menuitem' : item.checked === undefined ? 'menuitemcheckbox' : 'menuitemradio'}
    aria-checked={checked}
    aria-haspopup={item.hasMenu ? 'menu' : undefined}
    aria-keyshortcuts={ariaShortcut(item.shortcut)}
    aria-disabled={item.denied !== undefined}
    title={item.denied}
    tabindex="-1"
    class:severe={item.isSevere}
    class:denied={item.denied !== undefined}
    data-testid={item.testid ?? item.name}
    onclick={() => choose(item)}
  >
    <Icon name={item.icon} size={20} />
    <span class="label">
      {item.label}
      {#if item.details}<small class="small-print">{item.details}</small>{/if}
    </span>
    {#if item.badge}<span class="badge">{text.controls.badge(item.badge)}</span>{/if}
    {#if checked}
      <Icon name="check" size={18} />
    {:else if item.hasMenu}
      <Icon name="next" size={18} />
    {:else if key}
      <kbd class="quiet" dir="ltr" aria-hidden="true" data-key={key}></kbd>
    {/if}
  </button>
{/snippet}

<svelte:window onpointerdown={({ target }) => isOutside(target) && onclose()} />

<div
  class="menu outlined"
  popover="manual"
  role={asking === undefined ? 'menu' : 'dialog'}
  aria-label={asking?.question ?? label}
  tabindex="-1"
  data-testid={testid}
  bind:this={menu}
  {onkeydown}
  onfocusout={({ relatedTarget }) => isOutside(relatedTarget) && onclose()}
  {@attach besideParent}
>
  {#if asking}
    {@const item = asking}
    <ActionQuestion {item} onanswer={(value, hasOption) => run(item, value, hasOption)} oncancel={close} />
  {:else}
    {@render top?.()}
    {#each groupsOf(items) as group, index (index)}
      <div class="group" role={group.name === undefined ? undefined : 'group'} aria-label={group.name}>
        {#if headings && group.name !== undefined}<div class="heading small-print" aria-hidden="true">
            {group.name}
          </div>{/if}
        {#each group.items as item (item.name)}{@render entry(item)}{/each}
      </div>
    {/each}
  {/if}
</div>

<style>
  .menu {
    position: fixed;
    z-index: 20;
    inset: auto;
    display: grid;
    width: max-content;
    min-width: min(15rem, calc(100vw - 16px));
    max-width: calc(100vw - 16px);
    max-height: calc(100dvh - 16px);
    margin: 0;
    padding: 0.4rem;
    overflow: auto;
    color: var(--text);
    box-shadow: var(--lift);
  }

  button {
    gap: 0.75rem;
    min-height: 44px;
    padding: 0 0.75rem;
    border: 0;
    border-radius: var(--radius-s);
    background: none;
    text-align: start;
  }

  button:hover,
  button:focus-visible {
    background: var(--sunken);
  }

  /* A mouse needs less room than a finger. */
  @media (pointer: fine) {
    button {
      min-height: 38px;
    }
  }

  .group {
    display: grid;
  }

  .group:not(:first-child) {
    margin-top: 0.3rem;
    padding-top: 0.3rem;
    border-top: 1px solid var(--line);
  }

  .heading {
    padding: 0.3rem 0.75rem 0.1rem;
    font-weight: 600;
  }

  .label {
    display: grid;
    flex: 1;
    padding-block: 0.3rem;
    overflow-wrap: anywhere;
  }

  .severe {
    color: var(--danger);
  }

  .denied {
    opacity: 0.5;
  }

  .badge {
    min-width: 1.75em;
    padding: 0 0.45em;
    border-radius: 1em;
    background: var(--accent);
    color: var(--on-accent);
    font-size: 0.72rem;
    font-weight: 700;
    line-height: 1.75;
    text-align: center;
  }

  kbd::after {
    content: attr(data-key);
  }

  kbd {
    margin-inline-start: 0.75rem;
    font: inherit;
    font-size: 0.86rem;
    white-space: nowrap;
  }

  /* Hide shortcut keys on touch screens. */
  @media (hover: none) {
    kbd {
      display: none;
    }
  }
</style>
