<script lang="ts">
  // Sets what those who attended may do with a recording. A choice applies immediately.
  import { hasRight, type RecordingAccess, type StoredRecordings } from '@plenary/client';

  import { usePage } from '../../portal/context';
  import { errorMessage } from '../../rest/errors';
  import { SHARE_LEVELS } from './access';
  import AccessField from './AccessField.svelte';
  import { sharesText as words } from './en-portal';

  interface Props {
    recordings: StoredRecordings;
    id: string;
    access: RecordingAccess;
    onchange: (access: RecordingAccess) => void;
  }

  let { recordings, id, access, onchange }: Props = $props();

  const LEVELS: readonly RecordingAccess[] = ['hosts', ...SHARE_LEVELS];

  const page = usePage();
  /** Someone who may no longer host can only withhold the recording. */
  const levels = $derived(LEVELS.filter((one) => one === 'hosts' || one === access || hasRight(page?.policy, 'host')));

  /** The choice that the server has not confirmed yet. */
  let pending = $state<RecordingAccess | undefined>();
  let isSaved = $state(false);
  let error = $state('');
  /** Arrow keys choose one level after the other, and the server must get them in that order. */
  let queue = Promise.resolve();

  function choose(level: RecordingAccess): void {
    [pending, isSaved, error] = [level, false, ''];
    queue = queue.then(async () => {
      if (pending !== level) return;
      try {
        await recordings.setAccess(id, level);
        onchange(level);
        isSaved = pending === level;
      } catch (refusal) {
        error = errorMessage(refusal);
      }
      if (pending === level) pending = undefined;
    });
  }
</script>

<div class="tight-stack">
  <AccessField label={words.attendees} {levels} testid="attendee-access" bind:value={() => pending ?? access, choose} />
  <small class="quiet">
    {words.attendeesHint}
    <strong role="status" data-testid="attendee-access-saved">{isSaved ? words.saved : ''}</strong>
  </small>
  {#if error !== ''}<p class="error-text" role="alert">{error}</p>{/if}
</div>
