<script lang="ts">
  // The lines of real-time text. The newest stay in view unless the user scrolls back. This is no live region, since
  // screen readers would speak every key.
  import type { TypedLine } from '@plenary/client';

  import { text } from '../../text';
  import { captionsText } from '../captions/en';
  import type { Roster } from '../participants/roster.svelte';

  let { lines, roster, empty }: { lines: readonly TypedLine[]; roster: Roster; empty: string } = $props();

  const nameOf = ({ isOwn, participant: id, name, unverified }: TypedLine): string =>
    isOwn ? text.tiles.you : roster.nameOf({ id, name, unverified });
</script>

<!-- Focusable, so that the keyboard can scroll it. -->
<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="lines inset-focus" role="group" aria-label={captionsText.transcript} tabindex="0" data-testid="typed-lines">
  <div class="tight-stack">
    {#each lines as line (`${line.participant} ${line.line}`)}
      <p
        class="break-anywhere"
        class:own={line.isOwn}
        class:typing={!line.isFinished && roster.typists.includes(line.participant)}
        data-testid="typed-line"
        data-finished={line.isFinished}
      >
        <strong><bdi>{nameOf(line)}</bdi>:</strong>
        <bdi>{line.text}</bdi>
      </p>
    {:else}
      <p class="empty panel-hint">{empty}</p>
    {/each}
  </div>
</div>

<style>
  /* A reversed column stays scrolled to its end while it grows. */
  .lines {
    display: flex;
    flex: 1;
    flex-direction: column-reverse;
    min-height: 0;
    overflow-y: auto;
  }

  p {
    justify-self: start;
    max-width: 92%;
    margin: 0;
    padding: 0.1em 0.6em;
    /* It becomes visible with forced colours. */
    border: 1px solid transparent;
    border-radius: var(--radius-s);
    background: var(--sunken);
  }

  strong {
    color: var(--accent);
    font-weight: 600;
  }

  .own {
    justify-self: end;
    border-color: var(--accent);
    background: none;
  }

  .empty {
    padding: 0;
    background: none;
  }

  [data-finished='false']::after {
    content: '…';
    color: var(--quiet);
  }

  .typing::after {
    content: '';
    margin-inline-start: 2px;
    border-inline-start: 2px solid var(--accent);
  }
</style>
