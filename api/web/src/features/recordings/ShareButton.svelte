<script lang="ts">
  // Lets a host share a recording. Other people see nothing.
  import { type Api, type RecordingShare, type StoredRecording, StoredRecordings } from '@plenary/client';

  import Icon from '../../ui/Icon.svelte';
  import { sharesText as words } from './en-portal';
  import ShareDialog from './ShareDialog.svelte';

  interface Props {
    api: Api;
    meeting: string;
    recording: Pick<StoredRecording, 'id' | 'status' | 'can_share' | 'share'>;
  }

  let { api, meeting, recording }: Props = $props();

  let isOpen = $state(false);
  /** The result of the last change here, which is newer than `recording`. */
  let changed = $state.raw<RecordingShare | null | undefined>();
  const share = $derived(changed === undefined ? recording.share : changed);
</script>

{#if recording.can_share && recording.status !== 'failed'}
  <button
    type="button"
    class="button plain small"
    aria-haspopup="dialog"
    data-testid="share-recording"
    onclick={() => (isOpen = true)}
  >
    <Icon name={share ? 'people' : 'link'} size={18} />{share ? words.shared : words.share}
  </button>
  {#if isOpen}
    <ShareDialog
      recordings={new StoredRecordings(api, meeting)}
      id={recording.id}
      {share}
      onchange={(now) => (changed = now)}
      onclose={() => (isOpen = false)}
    />
  {/if}
{/if}
