<script lang="ts">
  // The meeting's recordings that the user may see, newest first.
  import { type Api, type StoredRecording, StoredRecordings } from '@plenary/client';
  import { onMount } from 'svelte';

  import Empty from '../../portal/Empty.svelte';
  import Loading from '../../portal/Loading.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { Query } from '../../portal/query.svelte';
  import SearchField from '../../portal/SearchField.svelte';
  import { linkTo } from '../../rest/link';
  import { date } from '../../text/time';
  import { recordingsText as words, sharesText } from './en-portal';
  import { nameOf } from './name';
  import { timecode } from './player/timecode';
  import RemoveMe from './RemoveMe.svelte';
  import SearchResults from './SearchResults.svelte';
  import ShareButton from './ShareButton.svelte';
  import Thumbnail from './Thumbnail.svelte';

  interface Props {
    api: Api;
    meeting: string;
    /** Whether the meeting has ended, so that there is no call to return to. */
    hasEnded: boolean;
    load: <T>(request: () => Promise<T>, isNeeded: boolean) => Promise<T>;
  }

  let { api, meeting, hasEnded, load }: Props = $props();

  /** The polling interval while a recording is being processed. */
  const EVERY_MS = 2000;

  const recordings = $derived(new StoredRecordings(api, meeting));
  const page = $derived(linkTo(location.origin, meeting));
  let list = $state.raw<StoredRecording[] | undefined>();
  const query = new Query();
  const searched = $derived(query.get('q'));
  const isChanging = $derived(list?.some(({ status }) => status !== 'ready' && status !== 'failed') === true);

  const look = async (): Promise<void> => {
    list = (await load(() => recordings.list({ compose: false }), list === undefined)).reverse();
  };
  onMount(() => void look().catch(() => undefined));
  $effect(() => {
    if (!isChanging) return;
    const timer = setInterval(() => void look().catch(() => undefined), EVERY_MS);
    return () => clearInterval(timer);
  });

  function detailsOf({ status, duration_seconds: seconds, size_mb: size, type, missing }: StoredRecording): string {
    if (status !== 'ready') return words.status[status];
    return [
      timecode(seconds * 1000),
      words.megabytes(size),
      ...(type === 'audio' ? [words.audioOnly] : []),
      ...(missing === null ? [] : [words.incomplete[missing]]),
    ].join(' · ');
  }
</script>

<PageHeader title={words.title}>
  {#if list?.some((one) => !one.by_share)}
    <a class="button plain small" href="{page}/recap" data-testid="recap">{sharesText.recap}</a>
  {/if}
  {#if !hasEnded}<a class="button plain small" href={page}>{words.backToMeeting}</a>{/if}
</PageHeader>
{#if list === undefined}
  <Loading />
{:else if list.length === 0}
  <Empty icon="record" title={sharesText.noRecordings} hint={words.none} />
{:else}
  <SearchField label={words.search.label} value={searched} onsearch={(q) => query.set({ q })} />
  <SearchResults {recordings} {searched} />
{/if}
<ul class="bare-list small-stack" data-testid="recordings">
  {#each searched === '' ? (list ?? []) : [] as one (one.id)}
    <li class="outlined wrap-row">
      <a href="{page}/recordings/{one.id}" data-testid="recording" data-status={one.status}>
        <Thumbnail {api} {meeting} recording={one} />
        <span><bdi>{one.title ?? nameOf(one)}</bdi></span>
        <small class="quiet">
          {#if one.title}{nameOf(one)} ·{/if}
          {detailsOf(one)}{#if one.delete_at}<br />{words.deletedOn(date(one.delete_at))}{/if}
        </small>
      </a>
      <ShareButton {api} {meeting} recording={one} />
    </li>
  {/each}
</ul>
{#if list}<RemoveMe {api} {meeting} onremove={() => void look().catch(() => undefined)} />{/if}

<style>
  li {
    justify-content: end;
    gap: 0 0.5rem;
    padding-inline-end: 1rem;
  }

  li > :global(.button) {
    margin-block: 0.5rem;
  }

  li:has(> a:hover) {
    background: var(--sunken);
  }

  li > a {
    display: grid;
    flex: 1 1 18rem;
    grid-template-columns: auto minmax(0, 1fr);
    align-items: center;
    gap: 0 1rem;
    min-height: 64px;
    padding: 0.7rem 1.1rem;
    border-radius: inherit;
    color: var(--text);
    text-decoration: none;
  }

  li > a > :global(:first-child) {
    grid-row: span 2;
  }

  span {
    font-weight: 600;
    overflow-wrap: anywhere;
  }

  small {
    grid-column: 2;
  }
</style>
