<script lang="ts">
  // A recording's machine-made summary, and the controls with which hosts edit and release it.
  import { ApiError, type RecordingSummary, type SummaryPointDraft } from '@plenary/client';

  import { errorMessage, withDetails } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { captionsText } from '../captions/en';
  import { recordingsText } from './en-portal';
  import type { OpenRecording } from './open-recording.svelte';
  import type { Playback } from './player/playback.svelte';
  import TextDialog from './TextDialog.svelte';

  interface Props {
    open: OpenRecording;
    playback: Playback;
    loaded: RecordingSummary;
    onplay: (position: number) => void;
  }

  type Read = NonNullable<RecordingSummary['summary']>;

  let { open, playback, loaded, onplay }: Props = $props();

  const words = recordingsText.summary;
  const TYPES = ['key_point', 'decision', 'task'] as const;
  /** The server's limits. */
  const [MAX_POINTS, MAX_POINT_LENGTH] = [25, 300];
  const explain = (error: unknown): string =>
    error instanceof ApiError && error.code === 'CONFLICT' ? words.changed : errorMessage(error);
  const requests = new Requests(explain);

  const { recordings, id } = $derived(open);
  const { summary, progress } = $derived(loaded);
  const isHost = $derived(playback.recording.can_change);
  /** The point in the dialog, and the summary as it was when that opened. A new point has no text. */
  let editing = $state.raw<{ point: SummaryPointDraft; read: Read } | undefined>();
  let type = $state<SummaryPointDraft['type']>('key_point');

  function edit(point: SummaryPointDraft): void {
    editing = summary ? { point, read: summary } : undefined;
    type = point.type;
  }

  const add = (): void => edit({ type: 'key_point', text: '', start_ms: Math.round(playback.moment) });

  const change = (request: Promise<void>): Promise<void> => request.finally(open.readSummary);
  const run = (send: () => Promise<void>): void => void requests.create(() => change(send()));
  const create = (): void => run(() => recordings.requestSummary(id));

  /** An edit doesn't release the summary, since the host may not have read its other points yet. */
  function save({ released, revision }: Read, points: SummaryPointDraft[]): Promise<void> {
    if (points.length === 0) return change(recordings.deleteSummary(id));
    points.sort((one, other) => one.start_ms - other.start_ms);
    return change(recordings.changeSummary(id, { points, released, revision }));
  }
</script>

{#snippet button(label: string, testid: string, onclick: () => void)}
  <button type="button" class="button plain small" data-testid={testid} {onclick}>{label}</button>
{/snippet}

<section class="outlined small-stack one-column" aria-label={words.title} data-testid="summary">
  <h2>{words.title}</h2>
  {#if summary}
    <p class="field-hint" data-testid="summary-origin">{summary.edited ? words.edited : words.machineMade}</p>
    {#each TYPES as group (group)}
      {@const points = summary.points.filter((point) => point.type === group)}
      {#if points.length > 0}
        <h3>{words.groups[group]}</h3>
        <ul class="bare-list">
          {#each points as point, index (index)}
            {@const time = playback.timeOf(point.start_ms)}
            <li class="flex-row">
              <button
                type="button"
                class="point control-label borderless hover-fill flex-fill"
                title={captionsText.jump(time)}
                data-testid="summary-point"
                onclick={() => onplay(point.start_ms)}
              >
                <time class="small-print">{time}</time><span class="wrap-text"><bdi>{point.text}</bdi></span>
              </button>
              {#if isHost}
                <IconButton
                  icon="edit"
                  size={16}
                  label={words.editPoint(time)}
                  look="hover-fill quiet"
                  testid="edit-point"
                  onclick={() => edit(point)}
                />
              {/if}
            </li>
          {/each}
        </ul>
      {/if}
    {/each}
  {/if}
  {#if isHost}
    <p class="break-anywhere" role="status" data-testid="summary-status">
      {#if summary}<strong>{summary.released ? words.released : words.hostsOnly}</strong>{/if}
      {#if summary?.needs_release}{words.needsRelease}{/if}
      {#if progress}{withDetails(words.making, progress.problem ?? '')}{/if}
    </p>
    <div class="control-row">
      {#if summary}
        {@const released = !summary.released}
        {@render button(released ? words.release : words.withdraw, 'release-summary', () =>
          run(() => recordings.changeSummary(id, { released, revision: summary.revision })),
        )}
        {#if summary.points.length < MAX_POINTS}
          {@render button(words.addPoint(playback.timeOf(playback.moment)), 'add-point', add)}
        {/if}
        {#if loaded.can_create && !progress}
          <ConfirmButton
            label={words.createAgain}
            question={words.createQuestion}
            confirm={words.createAgain}
            testid="create-summary"
            confirmtestid="create-summary-now"
            onconfirm={create}
          />
        {/if}
        <ConfirmButton
          label={words.delete}
          question={words.deleteQuestion}
          confirm={recordingsText.manage.deleteNow}
          testid="delete-summary"
          confirmtestid="delete-summary-now"
          onconfirm={() => run(() => recordings.deleteSummary(id))}
        />
      {:else if loaded.can_create && !progress}
        {@render button(words.create, 'create-summary', create)}
      {/if}
    </div>
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  {#if editing}
    {@const { point, read } = editing}
    {@const others = read.points.filter((other) => other !== point)}
    {@const isNew = point.text === ''}
    <TextDialog
      title={words[isNew ? 'addPoint' : 'editPoint'](playback.timeOf(point.start_ms))}
      value={point.text}
      maxlength={MAX_POINT_LENGTH}
      {explain}
      onsave={(text) => save(read, [...others, { ...point, type, text }])}
      ondelete={isNew ? undefined : () => save(read, others)}
      onclose={() => (editing = undefined)}
    >
      <label class="field">
        <span>{words.group}</span>
        <select data-testid="point-type" bind:value={type}>
          {#each TYPES as one (one)}<option value={one}>{words.groups[one]}</option>{/each}
        </select>
      </label>
    </TextDialog>
  {/if}
</section>

<style>
  section {
    grid-column: 1 / -1;
    padding: 1rem;
  }

  h2 {
    font-size: 1.1rem;
  }

  h3 {
    margin: 0 0 -0.4rem;
    font-size: 0.92rem;
  }

  .point {
    margin-inline-start: -0.5rem;
    padding: 0.2rem 0.5rem;
    border-radius: var(--radius-s);
    text-align: start;
  }

  time {
    min-width: 2.6rem;
    font-variant-numeric: tabular-nums;
  }
</style>
