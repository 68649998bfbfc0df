<script lang="ts">
  // The editor of shared notes. It fills its container. Mount it anew for another `doc`.
  import { tick, untrack } from 'svelte';
  import type * as Y from 'yjs';

  import { announce } from '../../ui/announce';
  import LinkDialog from './editor/LinkDialog.svelte';
  import { MAX_PASTE } from './editor/paste';
  import { editorTexts } from './editor/texts.svelte';
  import Toolbar from './editor/Toolbar.svelte';
  import { isHistory, type Tool, type ToolStates } from './editor/tools';
  import { NotesView } from './editor/view';

  interface Props {
    doc: Y.Doc;
    isEditable: boolean;
    label: string;
    erasures: number;
    takesFocus?: boolean;
  }

  let { doc, isEditable, label, erasures, takesFocus = false }: Props = $props();

  const words = $derived(editorTexts.notesEditor);
  let view: NotesView | undefined = $state.raw();
  let states: ToolStates = $state.raw({});
  /** The address in the open link dialog. */
  let link: string | undefined = $state();
  let wasTooLong = $state(false);

  function mount(parent: HTMLElement): () => void {
    const mounted = new NotesView(
      parent,
      untrack(() => doc),
      {
        onchange: (tools) => (states = tools),
        onshortcut,
        onlink: (href) => (link = href),
        ontoolong: () => (wasTooLong = true),
      },
    );
    [view, states] = [mounted, mounted.tools()];
    return () => mounted.destroy();
  }

  $effect(() => view?.configure({ isEditable, label }));
  $effect(() => {
    if (takesFocus && isEditable) view?.focus();
  });

  // Undo could bring erased text back.
  $effect(() => {
    if (erasures > 0) view?.clearHistory();
  });

  /** Screen readers don't say what a shortcut has done. */
  function onshortcut(tool: Tool): void {
    const name = words.tools[tool];
    if (tool !== 'link') announce(isHistory(tool) ? name : words.turned(name, states[tool] === true ? 'on' : 'off'));
  }

  function use(tool: Tool, by: 'pointer' | 'keyboard'): void {
    if (by === 'pointer') view?.focus();
    view?.use(tool);
  }

  async function closeLink(): Promise<void> {
    link = undefined;
    await tick();
    view?.focus();
  }
</script>

<div class="notes-editor flex-column">
  {#if isEditable}<Toolbar {states} onuse={use} />{/if}
  {#if wasTooLong}<p class="error-text" role="alert">{words.tooLong(MAX_PASTE)}</p>{/if}
  <div
    class="text"
    oninput={() => (wasTooLong = false)}
    onpastecapture={() => (wasTooLong = false)}
    {@attach mount}
  ></div>
</div>

{#if link !== undefined && isEditable}
  <LinkDialog
    href={link}
    onsave={(href) => {
      view?.setLink(href);
      void closeLink();
    }}
    onclose={closeLink}
  />
{/if}

<style>
  .notes-editor {
    flex: 1;
    width: 100%;
    min-width: 0;
    height: 100%;
    min-height: 0;
    text-align: start;
  }

  .error-text {
    padding: 0.5rem 1rem 0;
  }

  .text {
    display: flex;
    flex: 1;
    min-height: 0;
  }

  .text :global {
    .ProseMirror {
      flex: 1;
      min-width: 0;
      padding: 0.75rem 1rem;
      overflow-y: auto;
      overscroll-behavior: contain;
      /* iOS zooms into smaller text when it gets the focus. */
      font-size: max(1rem, 16px);
      outline-offset: -2px;
      user-select: text;
    }

    :is(h1, h2, h3) {
      margin: 0.7em 0 0.25em;
      font-size: 1.1em;
      font-weight: 650;
      line-height: 1.3;
    }

    h1 {
      font-size: 1.55em;
    }

    h2 {
      font-size: 1.3em;
    }

    :is(p, ul, ol) {
      margin: 0 0 0.25em;
    }

    :is(ul, ol) {
      padding-inline-start: 2em;
    }

    .ProseMirror > :first-child {
      margin-top: 0;
    }

    a {
      cursor: pointer;
    }
  }
</style>
