<script lang="ts">
  // Lets people who were recorded remove themselves from the meeting's recordings. Other people see nothing.
  import { type Api, StoredRecordings } from '@plenary/client';

  import { errorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { recordingText } from './en';

  interface Props {
    api: Api;
    meeting: string;
    /** The recording on this page. Without one, the server is asked about all of the meeting's, also withheld ones. */
    recording?: { recorded_as?: string | undefined };
    onremove?: () => void;
  }

  let { api, meeting, recording, onremove }: Props = $props();

  const words = recordingText.dialog;
  const requests = new Requests(errorMessage);
  const recordings = $derived(new StoredRecordings(api, meeting));
  let inAny = $state<string | undefined>();
  const participant = $derived(recording ? recording.recorded_as : inAny);
  let isRemoved = $state(false);

  $effect(() => {
    if (recording) return;
    recordings.recordedAs().then(
      (id) => (inAny = id),
      () => undefined,
    );
  });

  async function remove(id: string): Promise<void> {
    isRemoved = await requests.run(recordings.erase(id));
    if (isRemoved) onremove?.();
  }
</script>

{#if isRemoved || participant !== undefined}
  <div class="control-row">
    {#if !isRemoved && participant !== undefined}
      <ConfirmButton
        label={words.erase}
        question={words.eraseQuestion}
        confirm={words.eraseNow}
        testid="erase-me"
        confirmtestid="erase-me-now"
        onconfirm={() => void remove(participant)}
      />
    {/if}
    <p role="status" data-testid="erased-me">{isRemoved ? words.erased : ''}</p>
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  </div>
{/if}

<style>
  div {
    grid-column: 1 / -1;
    align-items: center;
  }
</style>
