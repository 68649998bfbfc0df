<script lang="ts">
  // Notes as plain markup, without Yjs or the editor. Their headings rank below that of a card.
  import type { NotesLine } from '@plenary/client';

  let { lines }: { lines: readonly NotesLine[] } = $props();

  /** A kind from a later version is shown as a paragraph. */
  const TAGS: Partial<Record<string, string>> = { heading1: 'h3', heading2: 'h4', heading3: 'h5' };
  const LISTS: Partial<Record<string, string>> = { bullet: 'ul', numbered: 'ol' };
  /** Any participant can write a link. */
  const SAFE_LINK = /^(?:https?:\/\/|mailto:)/iu;

  /** The runs of lines of the same kind. */
  const runs = $derived.by(() => {
    const found: { kind: string; lines: NotesLine[] }[] = [];
    for (const line of lines) {
      const last = found.at(-1);
      if (last?.kind === line.kind) last.lines.push(line);
      else found.push({ kind: line.kind, lines: [line] });
    }
    return found;
  });
</script>

{#snippet block(tag: string, { spans }: NotesLine)}
  <svelte:element this={tag} dir="auto">
    {#each spans as { text, bold, italic, link }, index (index)}
      {#if link && SAFE_LINK.test(link)}
        <a href={link} target="_blank" rel="noopener noreferrer nofollow" class:bold class:italic>{text}</a>
      {:else}
        <span class:bold class:italic>{text}</span>
      {/if}
    {/each}
  </svelte:element>
{/snippet}

<div class="small-stack">
  {#each runs as run (run)}
    {@const list = LISTS[run.kind]}
    {#if list}
      <svelte:element this={list} class="list" dir="auto">
        {#each run.lines as line (line)}{@render block('li', line)}{/each}
      </svelte:element>
    {:else}
      {#each run.lines as line (line)}{@render block(TAGS[run.kind] ?? 'p', line)}{/each}
    {/if}
  {/each}
</div>

<style>
  a,
  span {
    overflow-wrap: anywhere;
    white-space: pre-wrap;
  }

  div > :global(*) {
    margin: 0;
  }

  div :global(h3) {
    font-size: 1.3rem;
  }

  div :global(h4) {
    font-size: 1.15rem;
  }

  div :global(h5) {
    font-size: 1rem;
  }

  .list {
    padding-inline-start: 1.6rem;
  }

  .bold {
    font-weight: 700;
  }

  .italic {
    font-style: italic;
  }
</style>
