<script lang="ts">
  // Lets hosts set how long a recording is kept.
  import type { RecordingDetails, StoredRecordings } from '@plenary/client';

  import { Requests } from '../../rest/requests.svelte';
  import { date } from '../../text/time';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { recordingsText } from './en-portal';

  interface Props {
    recording: RecordingDetails;
    recordings: StoredRecordings;
    onchange: () => Promise<void>;
    ondelete: () => void;
  }

  let { recording, recordings, onchange, ondelete }: Props = $props();

  const words = recordingsText.manage;
  const DAYS = [7, 30, 90, 365];
  const [FOREVER, UNCHANGED] = ['forever', ''];
  const requests = new Requests();

  async function keep(choice: string): Promise<void> {
    await recordings.keep(recording.id, choice === FOREVER ? null : Number(choice));
    await onchange();
  }

  async function remove(): Promise<void> {
    if (await requests.run(recordings.delete(recording.id))) ondelete();
  }
</script>

<div>
  <label class="wrap-row">
    <span>{words.keep}</span>
    <select
      value={recording.delete_at === null ? FOREVER : UNCHANGED}
      data-testid="keep"
      onchange={({ currentTarget }) =>
        currentTarget.value !== UNCHANGED && void requests.run(keep(currentTarget.value))}
    >
      {#if recording.delete_at !== null}
        <option value={UNCHANGED}>
          {words.until(date(recording.delete_at))}
        </option>
      {/if}
      <option value={FOREVER}>{words.forever}</option>
      {#each DAYS as days (days)}<option value={String(days)}>{words.days(days)}</option>{/each}
    </select>
  </label>
  {#if recording.hold}
    <p class="quiet">{words.held}</p>
  {:else}
    <ConfirmButton
      label={words.delete}
      question={words.deleteQuestion}
      confirm={words.deleteNow}
      testid="delete-recording"
      confirmtestid="delete-recording-now"
      onconfirm={() => void remove()}
    />
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</div>

<style>
  div {
    display: grid;
    justify-items: start;
    gap: 0.7rem;
    padding: 0.2rem 1rem 1rem;
  }

  label {
    gap: 0.3rem 0.8rem;
  }

  select {
    min-height: 40px;
    padding: 0 0.5rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-s);
    background: var(--ground);
  }
</style>
