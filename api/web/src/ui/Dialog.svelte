<script lang="ts">
  // A modal dialog. Focus starts on its primary field or action, and is restored on closing.
  import { untrack, type Snippet } from 'svelte';

  import { text } from '../text';
  import IconButton from './IconButton.svelte';
  import { returnFocus } from './keep-focus';
  import { followsLetter } from './stray-focus';

  interface Props {
    title: string;
    name: string;
    onclose: () => void;
    children: Snippet;
  }

  let { title, name, onclose, children }: Props = $props();

  /** The elements that can get the first focus, best first. A destructive button must never be one key press away. */
  const FIRST = [
    '[autofocus]',
    '[role=tab][aria-selected=true]',
    ':is(input:not([type=checkbox], [type=radio], [type=file]), select, textarea):enabled',
    '.button:not(.plain, .danger, :disabled)',
    'h2',
  ];

  let dialog: HTMLDialogElement | undefined = $state();

  function show(element: HTMLDialogElement): () => void {
    // Browsers restore focus when a dialog is closed, but not when it is removed.
    const stop = returnFocus(element, document.activeElement);
    // Untracked, so that state read by focus listeners doesn't re-run this effect.
    untrack(() => {
      element.showModal();
      // The letter that has opened the dialog may be part of a word, and the next space must not press anything.
      (followsLetter() ? ['h2'] : FIRST)
        .flatMap((selector) => [...element.querySelectorAll<HTMLElement>(selector)])
        .find(({ offsetHeight }) => offsetHeight > 0)
        ?.focus();
    });
    return stop;
  }
</script>

<!-- A click on the backdrop targets the dialog element itself. -->
<dialog
  aria-labelledby="{name}-title"
  data-testid="{name}-dialog"
  bind:this={dialog}
  {onclose}
  onclick={(event) => event.target === dialog && dialog.close()}
  {@attach show}
>
  <div class="content">
    <header class="flex-row">
      <h2 id="{name}-title" tabindex="-1">{title}</h2>
      <IconButton
        icon="close"
        label={text.controls.closeDialog}
        look="hover-fill large at-end"
        testid="close-{name}"
        onclick={() => dialog?.close()}
      />
    </header>
    {@render children()}
  </div>
</dialog>

<style>
  dialog {
    /* As wide as its content. */
    width: fit-content;
    max-width: calc(100vw - 2rem);
    max-height: calc(100dvh - 2rem);
    padding: 0;
    border: 1px solid var(--line);
    border-radius: var(--radius-l);
    background: var(--surface);
    color: var(--text);
    /* A dialog can be inside a table cell that aligns its buttons to the end. */
    text-align: start;
    box-shadow: var(--lift);
  }

  dialog::backdrop {
    background: rgb(12 15 20 / 45%);
  }

  .content {
    padding: 1.1rem min(1.4rem, 6vw) 1.4rem;
  }

  header {
    justify-content: space-between;
    margin-bottom: 0.6rem;
  }

  h2 {
    font-size: 1.15rem;
    outline: none;
  }
</style>
