<script lang="ts">
  // Where some words are on the slides and in the transcripts of a meeting's recordings.
  import type { RecordingSearch, StoredRecordings } from '@plenary/client';

  import { Paged, type Page } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import { localUrl } from '../../rest/link';
  import { piecesOf, wordsOf } from '../../search/words';
  import { dateTime } from '../../text/time';
  import { captionsText } from '../captions/en';
  import { recordingsText } from './en-portal';
  import { clockTime } from './player/timecode';

  type Found = RecordingSearch['recordings'][number];

  interface Props {
    recordings: Pick<StoredRecordings, 'search'>;
    searched: string;
    /** The recording that this page plays. Its matches come first, and call `onplay`. */
    current?: string;
    /** What the links to a recording end with, if they need a token. */
    fragmentOf?: (recording: string) => string;
    onplay?: (position: number) => void;
  }

  let { recordings, searched, current, fragmentOf = () => '', onplay }: Props = $props();

  const words = recordingsText.search;
  const marked = $derived(wordsOf(searched));
  const list = $derived(searched === '' ? undefined : search(searched));
  const status = $derived.by(() => {
    if (list === undefined || list.isLoading || list.error !== undefined) return '';
    return words.found(list.items.reduce((sum, { matches }) => sum + matches.length, 0));
  });

  function search(query: string): Paged<Found> {
    return new Paged(async (cursor) => {
      const asksOwn = cursor === undefined && current !== undefined;
      const [own, rest] = await Promise.all([
        asksOwn ? recordings.search(query, { recording: current }) : undefined,
        searchOthers(query, cursor),
      ]);
      return {
        items: [...(own?.items ?? []), ...rest.items],
        next: rest.next,
        isIncomplete: [own, rest].some((page) => page?.isIncomplete),
      };
    });
  }

  /** The server reads only some recordings for each page, so this goes on until it has found something. */
  async function searchOthers(query: string, cursor: string | undefined, hasSkipped = false): Promise<Page<Found>> {
    const { items, next, ...page } = await recordings.search(query, { cursor });
    const isIncomplete = hasSkipped || page.isIncomplete === true;
    const others = items.filter(({ id }) => id !== current);
    const goesOn = others.length === 0 && next !== undefined && query === searched;
    return goesOn ? searchOthers(query, next, isIncomplete) : { items: others, next, isIncomplete };
  }

  function select(event: MouseEvent, position: number): void {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    onplay?.(position);
  }
</script>

<p class="visually-hidden" role="status">{status}</p>
{#if list !== undefined}
  <PagedView {list}>
    {#snippet empty()}<p class="quiet" data-testid="no-matches">{captionsText.noneFound}</p>{/snippet}
    {#snippet children(found)}
      {#each found as one (one.id)}
        {@const isCurrent = one.id === current}
        <section data-testid="found-recording">
          <h2 class="wrap-text">
            {#if isCurrent}{words.here}{:else}{#if one.title}<bdi>{one.title}</bdi> ·{/if}
              {dateTime(one.started_at)}{/if}
          </h2>
          <ol class="bare-list">
            {#each one.matches as match, index (index)}
              <li>
                <a
                  class="hover-fill inset-focus"
                  href={localUrl(match.url) + fragmentOf(one.id)}
                  data-testid="match"
                  onclick={(event) => isCurrent && select(event, match.start_ms)}
                >
                  <small class="quiet">
                    {clockTime(match.start_ms, one.start_ms)} ·
                    <bdi>
                      {match.page === null
                        ? match.participant_name || captionsText.unknownSpeaker
                        : recordingsText.chapters.slide(match.page)}
                    </bdi>
                  </small>
                  <!-- prettier-ignore -->
                  <span class="wrap-text" dir="auto">{#each piecesOf(match.text, marked) as piece, at (at)}{#if piece.isFound}<mark class="warn-colours">{piece.text}</mark>{:else}{piece.text}{/if}{/each}</span>
                </a>
              </li>
            {/each}
          </ol>
          {#if one.has_more_matches && isCurrent}
            <p class="quiet">{words.tooMany}</p>
          {:else if one.has_more_matches}
            <p>
              <a href="{localUrl(one.page_url)}?q={encodeURIComponent(searched)}{fragmentOf(one.id)}">{words.more}</a>
            </p>
          {/if}
        </section>
      {/each}
    {/snippet}
  </PagedView>
  {#if list.isIncomplete}<p class="quiet" role="status" data-testid="not-searched">{words.incomplete}</p>{/if}
{/if}

<style>
  h2,
  section p,
  p.quiet {
    margin: 0.7rem 0 0.3rem;
    font-size: 0.92rem;
  }

  li a {
    display: grid;
    margin-inline: -0.5rem;
    padding: 0.35rem 0.5rem;
    border-radius: var(--radius-s);
    color: var(--text);
    text-decoration: none;
  }

  mark {
    border-radius: 3px;
  }
</style>
