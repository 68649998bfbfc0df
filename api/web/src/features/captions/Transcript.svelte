<script lang="ts">
  // A searchable transcript. The current line stays in view unless the user scrolls away.
  import { type Snippet, tick } from 'svelte';

  import { hasWords, piecesOf, wordsOf } from '../../search/words';
  import Icon from '../../ui/Icon.svelte';
  import { captionsText as words } from './en';
  import type { TranscriptRow } from './transcript-row';

  interface Props {
    rows: readonly TranscriptRow[];
    /** The key of the current line. */
    current: string | undefined;
    /** The placeholder for an empty transcript. */
    empty: string;
    /** False where the page has a search of its own. */
    hasSearch?: boolean;
    /** Called when a line is selected. */
    onselect?: (row: TranscriptRow) => void;
    /** A control at the end of each line. */
    action?: Snippet<[TranscriptRow]> | undefined;
  }

  let { rows, current, empty, hasSearch = true, onselect, action }: Props = $props();

  let search = $state('');
  let scroller: HTMLElement | undefined = $state();
  let follows = $state(true);

  const searched = $derived(wordsOf(search));
  const found = $derived(
    searched.length === 0 ? rows : rows.filter((row) => hasWords(`${row.name} ${row.text}`, searched)),
  );
  /** Track the last line's text too, because that line can still grow. */
  const last = $derived(rows.at(-1)?.text);

  const presentLine = (): HTMLElement | null | undefined => scroller?.querySelector<HTMLElement>('[aria-current]');

  $effect(() => {
    void [current, last];
    if (follows && search === '') void tick().then(show);
  });

  function show(): void {
    const line = presentLine();
    if (scroller && line) scroller.scrollTo({ top: line.offsetTop - (scroller.clientHeight - line.clientHeight) / 2 });
  }

  function onscroll(): void {
    const line = presentLine();
    if (scroller === undefined || !line) return;
    const top = line.offsetTop - scroller.scrollTop;
    follows = top + line.clientHeight > 0 && top < scroller.clientHeight;
  }

  function toPresent(): void {
    follows = true;
    search = '';
    void tick().then(show);
  }
</script>

{#snippet said(row: TranscriptRow)}
  {#each piecesOf(row.text, searched) as piece, index (index)}
    {#if piece.isFound}
      <mark class="warn-colours">
        {piece.text}
      </mark>
    {:else}
      {piece.text}
    {/if}
  {/each}
{/snippet}

<div class="transcript flex-column">
  {#if hasSearch}<input
      type="search"
      class="text-input"
      bind:value={search}
      placeholder={words.search}
      aria-label={words.search}
      data-testid="search-transcript"
    />{/if}
  <p class="visually-hidden" role="status">{search === '' ? '' : words.found(found.length)}</p>
  <!-- Focusable, so that the keyboard can scroll it. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div
    class="scroll-area inset-focus"
    role="region"
    aria-label={words.transcript}
    tabindex="0"
    data-testid="transcript"
    bind:this={scroller}
    {onscroll}
  >
    {#if found.length === 0}<p class="empty quiet">{rows.length === 0 ? empty : words.noneFound}</p>{/if}
    <ol>
      {#each found as row, index (row.key)}
        <li
          class:first={row.name !== found[index - 1]?.name}
          class:interim={row.isInterim}
          aria-current={row.key === current ? 'true' : undefined}
          data-testid="line"
        >
          {#if row.name !== found[index - 1]?.name}<h3><bdi>{row.name}</bdi></h3>{/if}
          <time class="small-print">{row.time}</time>
          {#if onselect}
            <button type="button" dir="auto" title={words.jump(row.time)} onclick={() => onselect(row)}>
              {@render said(row)}
            </button>
          {:else}
            <p dir="auto">{@render said(row)}</p>
          {/if}
          {#if action}<span class="action">{@render action(row)}</span>{/if}
        </li>
      {/each}
    </ol>
  </div>
  {#if !follows && search === '' && current !== undefined}
    <div class="over">
      <button type="button" class="newest flex-row" data-testid="to-present-line" onclick={toPresent}>
        <Icon name="down" size={16} />{words.toEnd}
      </button>
    </div>
  {/if}
</div>

<style>
  .transcript {
    flex: 1;
    min-height: 0;
  }

  input {
    flex: none;
    margin: 0.7rem 1rem;
  }

  ol {
    margin: 0;
    padding: 0 0 0.7rem;
    list-style: none;
  }

  /* Skip rendering off-screen lines, since a long transcript has thousands. */
  li {
    display: grid;
    grid-template-columns: minmax(3rem, max-content) minmax(0, 1fr);
    column-gap: 0.6rem;
    padding: 0.1rem 1rem;
    content-visibility: auto;
    contain-intrinsic-size: auto 2rem;
  }

  .first {
    padding-top: 0.6rem;
  }

  h3 {
    grid-column: 2;
    margin: 0;
    font-size: 0.86rem;
    overflow-wrap: anywhere;
  }

  time {
    grid-column: 1;
    padding-top: 0.15rem;
    font-variant-numeric: tabular-nums;
  }

  li p,
  li button {
    grid-column: 2;
    min-width: 0;
    overflow-wrap: anywhere;
  }

  li button {
    padding: 0.05rem 0.3rem;
    margin-inline-start: -0.3rem;
    border: 0;
    border-radius: 6px;
    background: none;
    text-align: start;
  }

  li button:hover {
    background: var(--sunken);
  }

  li[aria-current] button {
    background: var(--sunken);
    font-weight: 550;
  }

  /* The control makes a line taller, so its text moves down to stay level with it. */
  li:has(.action) > :is(time, button) {
    align-self: baseline;
    padding-block: 0.35rem;
  }

  .action {
    grid-column: 3;
    margin-inline: -0.6rem;
  }

  .interim {
    color: var(--quiet);
  }

  mark {
    border-radius: 3px;
  }

  .empty {
    padding: 2rem 1rem;
    text-align: center;
  }

  /* Zero height, so that a button of any height floats over the last lines. */
  .over {
    display: flex;
    align-items: flex-end;
    height: 0;
  }

  .newest {
    z-index: 1;
    gap: 0.4rem;
    min-height: 36px;
    margin: 0 auto 6px;
    padding: 0 0.9rem;
    border: 1px solid var(--line);
    border-radius: 18px;
    background: var(--surface);
    box-shadow: var(--lift);
    font-size: 0.86rem;
  }
</style>
