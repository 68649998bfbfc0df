<script lang="ts">
  // The editor's toolbar. It is one stop for Tab, and the arrow keys move within it.
  import { logicalKey } from '../../../ui/direction';
  import { isMac } from '../../../ui/key-names';
  import { editorTexts } from './texts.svelte';
  import { isHistory, type Tool, TOOLS, type ToolStates } from './tools';

  interface Props {
    states: ToolStates;
    onuse: (tool: Tool, by: 'pointer' | 'keyboard') => void;
  }

  let { states, onuse }: Props = $props();

  const words = $derived(editorTexts.notesEditor);
  const buttons: HTMLElement[] = $state([]);
  let current = $state(0);

  function onkeydown(event: KeyboardEvent): void {
    const next = { ArrowLeft: current - 1, ArrowRight: current + 1, Home: 0, End: -1 }[logicalKey(event)];
    if (next === undefined) return;
    event.preventDefault();
    buttons.at(next % TOOLS.length)?.focus();
  }
</script>

<div role="toolbar" aria-label={words.toolbar} data-testid="notes-toolbar">
  {#each TOOLS as { tool, key, icon }, index (tool)}
    {@const keys = key.replace(/.$/u, (last) => last.toUpperCase()).replace('-', '+')}
    <!-- A press of the mouse leaves the focus in the text, so that a phone's keyboard stays open. -->
    <button
      type="button"
      class="icon-button hover-fill inset-focus"
      tabindex={index === current ? 0 : -1}
      title="{words.tools[tool]} ({isMac() ? '⌘' : 'Ctrl+'}{keys})"
      aria-label={words.tools[tool]}
      aria-keyshortcuts="{isMac() ? 'Meta' : 'Control'}+{keys}"
      aria-pressed={isHistory(tool) || tool === 'link' ? undefined : states[tool] === true}
      aria-disabled={isHistory(tool) ? states[tool] !== true : undefined}
      aria-haspopup={tool === 'link' ? 'dialog' : undefined}
      data-testid="notes-{tool}"
      bind:this={buttons[index]}
      {onkeydown}
      onfocus={() => (current = index)}
      onmousedown={(event) => event.preventDefault()}
      onclick={({ detail }) => onuse(tool, detail === 0 ? 'keyboard' : 'pointer')}
    >
      <svg viewBox="0 0 24 24" aria-hidden="true" class:directed={isHistory(tool)}><path d={icon.join('')} /></svg>
    </button>
  {/each}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    padding: 0.25rem;
    border-bottom: 1px solid var(--line);
  }

  /* All tools fit into one row of a panel or a phone. */
  button {
    flex: 1 0 26px;
    width: auto;
    max-width: 40px;
  }

  button[aria-pressed='true'] {
    background: var(--sunken);
    color: var(--accent);
    box-shadow: inset 0 -2px var(--accent);
  }

  button[aria-disabled='true'] {
    opacity: 0.45;
  }

  svg {
    width: 20px;
    fill: none;
    stroke: currentColor;
    stroke-width: 1.9;
    stroke-linecap: round;
    stroke-linejoin: round;
  }

  .directed {
    scale: var(--forward) 1;
  }

  @media (forced-colors: active) {
    button[aria-pressed='true'] {
      border: 2px solid Highlight;
    }
  }
</style>
