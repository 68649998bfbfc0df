// The ProseMirror view of the notes, with its tools, keys and clipboard. Tab is left to the browser.
import 'prosemirror-view/style/prosemirror.css';

import { selectAll, toggleMark } from 'prosemirror-commands';
import { inputRules } from 'prosemirror-inputrules';
import { keymap } from 'prosemirror-keymap';
import { type Command, EditorState, type Selection, TextSelection, type Transaction } from 'prosemirror-state';
import { EditorView } from 'prosemirror-view';
import type * as Y from 'yjs';

import { Binding, readNotes } from './binding';
import { backspace, deleteForward, enter, kindAt, linkAt, RULES, setLink, toggleKind } from './commands';
import { paste } from './paste';
import { schema } from './schema';
import { type Tool, TOOLS, type ToolStates } from './tools';

export interface Listeners {
  onchange: (tools: ToolStates) => void;
  /** The user has used a tool's shortcut. */
  onshortcut: (tool: Tool) => void;
  /** The user wants to add a link, or to change the one with this address. */
  onlink: (href: string) => void;
  ontoolong: () => void;
}

function openLink(href: string | undefined): boolean {
  if (href !== undefined) open(href, '_blank', 'noopener,noreferrer');
  return href !== undefined;
}

export class NotesView {
  readonly #view: EditorView;
  readonly #binding: Binding;
  readonly #listeners: Listeners;

  /** The view is read-only until `configure` is called. */
  constructor(parent: HTMLElement, doc: Y.Doc, listeners: Listeners) {
    this.#listeners = listeners;
    this.#view = new EditorView(parent, {
      state: EditorState.create({ doc: readNotes(doc), plugins: [inputRules({ rules: RULES }), keymap(this.#keys())] }),
      editable: () => false,
      dispatchTransaction: (tr) => {
        // A composition can end after the notes were locked.
        if (this.#view.editable || !tr.docChanged) this.#binding.dispatch(tr);
      },
      clipboardTextSerializer: ({ content }) => content.textBetween(0, content.size, '\n'),
      handlePaste: ({ state }, { clipboardData }) => this.#paste(state.tr, clipboardData),
      handleDrop: (view, event) => {
        const place = view.posAtCoords({ left: event.clientX, top: event.clientY });
        if (view.dragging !== null || place === null) return false;
        const { tr, doc } = view.state;
        view.focus();
        return this.#paste(tr.setSelection(TextSelection.near(doc.resolve(place.pos))), event.dataTransfer);
      },
      // Browsers don't follow links in editable text.
      handleClick: ({ editable }, _, { target, button, shiftKey }) =>
        editable && button === 0 && !shiftKey && target instanceof Element && openLink(target.closest('a')?.href),
      handleDOMEvents: {
        // ProseMirror would swallow Escape, which closes the panel.
        keydown: (_, event) => event.key === 'Escape',
        // A tool has replaced the element that had the caret. ProseMirror would put the caret back only after a delay.
        focus: (view, { relatedTarget }) => {
          if (relatedTarget instanceof Element && relatedTarget.closest('[role=toolbar]') !== null) view.focus();
        },
        // The browser's own history, in its menus and on phones, knows nothing of other people's edits.
        beforeinput: (_, event) => {
          if (!event.inputType.startsWith('history')) return false;
          event.preventDefault();
          this.use(event.inputType === 'historyUndo' ? 'undo' : 'redo');
          return true;
        },
      },
    });
    this.#binding = new Binding(doc, {
      state: () => this.#view.state,
      update: (state) => {
        this.#view.updateState(state);
        listeners.onchange(this.tools());
      },
      selection: () => this.#visibleSelection(),
      isComposing: () => this.#view.composing,
    });
  }

  destroy(): void {
    this.#binding.destroy();
    this.#view.destroy();
  }

  configure({ isEditable, label }: { isEditable: boolean; label: string }): void {
    this.#view.setProps({
      editable: () => isEditable,
      attributes: {
        role: 'textbox',
        tabindex: '0',
        'aria-multiline': 'true',
        'aria-readonly': String(!isEditable),
        'aria-label': label,
        'data-testid': 'notes-editor',
      },
    });
  }

  focus(): void {
    this.#view.focus();
  }

  /** For each tool, whether it is on. For undo and redo, whether they are available. */
  tools(): ToolStates {
    const { state } = this.#view;
    const { from, to, empty, $from } = state.selection;
    const has = (name: 'bold' | 'italic'): boolean =>
      empty
        ? schema.marks[name].isInSet(state.storedMarks ?? $from.marks()) !== undefined
        : state.doc.rangeHasMark(from, to, schema.marks[name]);
    const [undo, redo] = [this.#binding.can('undo'), this.#binding.can('redo')];
    return { [kindAt(state)]: true, bold: has('bold'), italic: has('italic'), undo, redo };
  }

  use(tool: Tool): void {
    if (!this.#view.editable) return;
    if (tool === 'undo' || tool === 'redo') this.#binding.travel(tool);
    else if (tool === 'link') this.#listeners.onlink(linkAt(this.#view.state)?.href ?? '');
    else this.#run(tool === 'bold' || tool === 'italic' ? toggleMark(schema.marks[tool]) : toggleKind(tool));
  }

  clearHistory(): void {
    this.#binding.clearHistory();
    this.#listeners.onchange(this.tools());
  }

  /** Without an address, removes the link. */
  setLink(href: string | undefined): void {
    this.#run(setLink(href));
  }

  #run(command: Command): void {
    command(this.#view.state, (tr) => this.#view.dispatch(tr));
  }

  #keys(): Record<string, Command> {
    const press = (tool: Tool) => (): boolean => {
      this.use(tool);
      this.#listeners.onshortcut(tool);
      return true;
    };
    const withModifiers = (key: string, command: Command): [string, Command][] =>
      ['', 'Shift-', 'Mod-', 'Alt-'].map((modifier) => [modifier + key, command]);
    return {
      ...Object.fromEntries([
        ...TOOLS.map(({ tool, key }): [string, Command] => [`Mod-${key}`, press(tool)]),
        ...withModifiers('Enter', enter),
        ...withModifiers('Backspace', backspace),
        ...withModifiers('Delete', deleteForward).filter(([key]) => key !== 'Shift-Delete'),
      ]),
      'Mod-y': press('redo'),
      'Mod-a': selectAll,
      'Alt-Enter': (state) => openLink(linkAt(state)?.href),
    };
  }

  #paste(tr: Transaction, data: DataTransfer | null): boolean {
    if (data === null) return false;
    const text = data.getData('text/plain') || data.getData('text/uri-list');
    if (paste(tr, { html: data.getData('text/html'), text })) this.#view.dispatch(tr.scrollIntoView());
    else this.#listeners.ontoolong();
    return true;
  }

  /** Browsers report a move of the caret late. An edit of someone else in between would put the caret back. */
  #visibleSelection(): Selection {
    const view = this.#view;
    if (view.composing || !view.hasFocus()) return view.state.selection;
    const { anchorNode, anchorOffset = 0, focusNode, focusOffset = 0 } = getSelection() ?? {};
    if (!anchorNode || !focusNode || !view.dom.contains(anchorNode) || !view.dom.contains(focusNode))
      return view.state.selection;
    const resolve = (node: Node, offset: number) => view.state.doc.resolve(view.posAtDOM(node, offset));
    return TextSelection.between(resolve(anchorNode, anchorOffset), resolve(focusNode, focusOffset));
  }
}
