<script lang="ts">
  // Lets a host decide who gets a recording. Other people see nothing.
  import {
    type Api,
    type RecordingAccess,
    type RecordingShare,
    type StoredRecording,
    StoredRecordings,
  } from '@plenary/client';

  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { exceeds } from './access';
  import AttendeeAccess from './AttendeeAccess.svelte';
  import { sharesText as words } from './en-portal';
  import ShareForm from './ShareForm.svelte';

  interface Props {
    api: Api;
    meeting: string;
    recording: Pick<StoredRecording, 'id' | 'status' | 'can_share' | 'share' | 'attendee_access'>;
    /** A recording that is too old for a share can still be withheld from its attendees. */
    canChange?: boolean;
  }

  let { api, meeting, recording, canChange = false }: Props = $props();

  let isOpen = $state(false);
  /** The results of the last changes here, which are newer than `recording`. */
  let changed = $state.raw<RecordingShare | null | undefined>();
  let changedAccess = $state<RecordingAccess | undefined>();
  const share = $derived(changed === undefined ? recording.share : changed);
  const access = $derived(changedAccess ?? recording.attendee_access ?? 'tracks');
  const recordings = $derived(new StoredRecordings(api, meeting));
</script>

{#if (recording.can_share || canChange) && recording.status !== 'failed'}
  {#if access === 'hosts' && !share}<span class="badge" data-testid="hosts-only">{words.hostsOnly}</span>{/if}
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
    <Dialog title={words.title} name="share" onclose={() => (isOpen = false)}>
      <div class="stack">
        <AttendeeAccess {recordings} id={recording.id} {access} onchange={(now) => (changedAccess = now)} />
        {#if exceeds(share, access)}<p role="status" data-testid="share-exceeds">{words.exceeds}</p>{/if}
        {#if recording.can_share}
          <ShareForm {recordings} id={recording.id} {share} onchange={(now) => (changed = now)} />
        {:else}
          <p class="quiet">{words.tooOld}</p>
        {/if}
      </div>
    </Dialog>
  {/if}
{/if}

<style>
  .badge {
    align-self: center;
  }

  .stack {
    gap: 0.8rem;
    width: 30rem;
    max-width: 100%;
  }
</style>
