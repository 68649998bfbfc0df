<script lang="ts">
  // The toolbar for drawing on a shared screen or a slide. It is outside the picture, so that it covers nothing.
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import EncryptionNote from '../encryption/EncryptionNote.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { whiteboardsText } from './en';
  import { COLOURS, TOOLS, type Tool } from './pen';
  import type { WhiteboardState } from './whiteboards.svelte';

  let { whiteboards, roster, permissions }: { whiteboards: WhiteboardState; roster: Roster; permissions: Permissions } =
    $props();

  const words = whiteboardsText.annotations;
  const sharer = $derived(roster.participants.get(whiteboards.drawingOn?.participant ?? ''));
  const deck = $derived(whiteboards.shown?.id === whiteboards.drawingOnSlides ? whiteboards.shown : undefined);
  const drawing = $derived(sharer && whiteboards.drawsOn(sharer.id) ? whiteboards.annotationOf(sharer.id) : deck);

  /** The highlighter and the other tools each keep their colour. This is the one that is not in use. */
  let otherColour: string = COLOURS.yellow;

  function take(tool: Tool): void {
    let { colour } = whiteboards.pen;
    if ((tool === 'highlighter') !== (whiteboards.pen.tool === 'highlighter'))
      [colour, otherColour] = [otherColour, colour];
    whiteboards.take({ tool, colour });
  }
</script>

{#if drawing && permissions.denial('draw') === undefined}
  {@const label = words.label(sharer ? text.tiles.screen(roster.nameOf(sharer)) : drawing.name)}
  <div class="banner" role="toolbar" aria-label={label} data-testid="drawing-tools">
    <span>{label}</span>
    <EncryptionNote about="whiteboards" isShort />
    <div class="flex-row">
      {#each TOOLS as { tool, icon } (tool)}
        <button
          type="button"
          aria-label={words.tools[tool]}
          title={words.tools[tool]}
          aria-pressed={whiteboards.pen.tool === tool}
          data-testid="tool-{tool}"
          onclick={() => take(tool)}
        >
          <Icon name={icon} size={20} />
        </button>
      {/each}
    </div>
    <div class="flex-row">
      {#each Object.entries(COLOURS) as [name, colour] (name)}
        {@const title = words.colours[name as keyof typeof COLOURS]}
        <button
          type="button"
          class="colour"
          aria-label={title}
          {title}
          aria-pressed={whiteboards.pen.colour === colour}
          onclick={() => whiteboards.take({ colour })}
        >
          <span class="keeps-colours" style:background={colour}></span>
        </button>
      {/each}
    </div>
    <div class="flex-row">
      <button
        type="button"
        aria-label={words.undo}
        title={words.undo}
        data-testid="undo-drawing"
        onclick={() => whiteboards.editors.get(drawing.id)?.undo()}
      >
        <Icon name="undo" size={20} />
      </button>
      <button type="button" class="done" data-testid="stop-drawing" onclick={() => whiteboards.drawOnSlides(undefined)}>
        {words.done}
      </button>
    </div>
  </div>
{/if}

<style>
  .banner {
    justify-content: center;
    padding-inline-end: 0.6rem;
  }

  button:not(.done) {
    display: grid;
    place-items: center;
    width: 40px;
    padding: 0;
  }

  button[aria-pressed='true'] {
    background: var(--line);
    box-shadow: inset 0 0 0 2px var(--accent);
  }

  button.colour {
    width: 32px;
  }

  .colour span {
    width: 18px;
    height: 18px;
    border: 1px solid var(--quiet);
    border-radius: 50%;
  }

  /* On a phone, the tools need the full width. */
  @media (max-width: 720px), (max-height: 480px) {
    .banner {
      padding-inline: 0.3rem;
    }

    .banner > span {
      display: none;
    }
  }
</style>
