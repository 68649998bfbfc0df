<script lang="ts">
  // Lets hosts give a recording a title, and cut it at the player's position.
  import type { RecordedSpan } from '@plenary/client';
  import { onDestroy } from 'svelte';

  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Switch from '../../ui/Switch.svelte';
  import { undoableOf, withCut } from './cuts';
  import { recordingsText, sharesText } from './en-portal';
  import type { OpenRecording } from './open-recording.svelte';
  import { overlap } from './player/media';
  import type { Playback } from './player/playback.svelte';

  let { open, playback, onplay }: { open: OpenRecording; playback: Playback; onplay: (position: number) => void } =
    $props();

  const words = recordingsText.edit;
  /** A cut's preview begins this much earlier. */
  const LEAD_IN_MS = 3000;
  const requests = new Requests(errorMessage);

  const { recordings, id } = $derived(open);
  const { recording, position } = $derived(playback);
  // svelte-ignore state_referenced_locally
  let title = $state(playback.recording.title ?? '');
  /** Where the host has begun a cut. */
  let mark = $state<number | undefined>();
  let isSaved = $state(false);
  let heading: HTMLElement | undefined = $state();

  onDestroy(() => void open.setUncut(false).catch(() => undefined));

  /** One change at a time, since each list of cuts builds on the one before. */
  async function save(change: () => Promise<void>): Promise<boolean> {
    isSaved = false;
    return (isSaved = await requests.create(async () => {
      await change();
      await open.look();
    }));
  }

  /** The request replaces all cuts, so it must start from the current ones: another host may have added some. */
  const changeCuts = (change: (cuts: RecordedSpan[]) => RecordedSpan[]): Promise<boolean> =>
    save(async () => recordings.setCuts(id, change(undoableOf(await open.look()))));

  function saveTitle(event: SubmitEvent): void {
    event.preventDefault();
    void save(() => recordings.setTitle(id, title.trim() || null));
  }

  /** An empty cut would remove nothing, but withdraw the summary and the composite. */
  async function cut(from: number, to: number): Promise<boolean> {
    const isEmpty = Math.round(Math.max(from, recording.start_ms)) === Math.round(Math.max(to, recording.start_ms));
    return !isEmpty && changeCuts((cuts) => withCut(cuts, from, to));
  }

  async function markOrCut(): Promise<void> {
    if (mark === undefined) mark = position;
    else if (await cut(mark, position)) mark = undefined;
  }

  function undo(one: RecordedSpan): void {
    // The focused button is about to disappear.
    heading?.focus();
    void changeCuts((cuts) => cuts.filter((other) => other.start_ms !== one.start_ms || other.end_ms !== one.end_ms));
  }
</script>

{#snippet button(label: string, testid: string, run: () => unknown)}
  <button type="button" class="button plain small" data-testid={testid} onclick={run}>{label}</button>
{/snippet}

<section class="outlined small-stack" aria-label={words.title} data-testid="editor">
  <form class="control-row" onsubmit={saveTitle}>
    <label class="field">
      <span>{words.name}</span>
      <input maxlength="200" dir="auto" data-testid="recording-title" bind:value={title} />
    </label>
    <button class="button plain small" data-testid="save-title">{words.saveName}</button>
  </form>
  <h2 tabindex="-1" bind:this={heading}>{words.cuts}</h2>
  <p class="field-hint">{recording.hold ? words.held : `${words.hint} ${words.recap}`}</p>
  {#if !recording.hold}
    <div class="control-row">
      {@render button(words.cutBefore, 'cut-before', () => cut(0, position))}
      {@render button(words.cutAfter, 'cut-after', () => cut(position, recording.end_ms))}
      {@render button(mark === undefined ? words.begin : words.finish(playback.timeOf(mark)), 'cut-stretch', markOrCut)}
      {#if mark !== undefined}{@render button(text.controls.cancel, 'cancel-cut', () => (mark = undefined))}{/if}
    </div>
  {/if}
  {#each recording.cuts ?? [] as one (`${String(one.start_ms)} ${String(one.end_ms)} ${String(one.deleted)}`)}
    {@const span = `${playback.timeOf(one.start_ms)}–${playback.timeOf(one.end_ms)}`}
    <div class="control-row" role="group" aria-label={span} data-testid="listed-cut">
      <!-- The clock no longer counts a deleted beginning or end. -->
      {#if overlap(one, recording)}<strong dir="ltr">{span}</strong>{/if}
      {#if one.deleted}
        <span class="quiet">{words.deleted}</span>
      {:else}
        {@render button(words.preview, 'preview-cut', () => onplay(one.start_ms - LEAD_IN_MS))}
        {#if !recording.hold}
          {@render button(words.undo, 'undo-cut', () => undo(one))}
          <ConfirmButton
            label={words.purge}
            question={words.purgeQuestion}
            confirm={recordingsText.manage.deleteNow}
            testid="purge-cut"
            confirmtestid="purge-cut-now"
            onconfirm={() => void save(() => recordings.purge(id, [one]))}
          />
        {/if}
      {/if}
    </div>
  {/each}
  {#if undoableOf(recording).length > 0}
    <Switch
      label={words.uncut}
      on={open.isUncut}
      testid="play-uncut"
      onchange={(on) => requests.run(open.setUncut(on))}
    />
  {/if}
  <p class="field-hint" role="status" data-testid="edit-saved">
    {isSaved ? sharesText.saved : ''}
    {isSaved && open.summary?.summary?.needs_release ? recordingsText.summary.needsRelease : ''}
  </p>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</section>

<style>
  section {
    padding: 1rem;
  }

  form {
    align-items: end;
  }

  label {
    flex: 1 1 14rem;
  }

  h2 {
    font-size: 1rem;
  }

  div {
    align-items: center;
  }
</style>
