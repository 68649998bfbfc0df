<script lang="ts">
  // The recap page: finds out who the reader is, and whether they may see the meeting's occurrences.
  import { type HeldOccurrenceList, Recap } from '@plenary/client';

  import { unlessRefused } from '../../features/attendance/selection';
  import ChoosePerson from '../../features/meetings/ChoosePerson.svelte';
  import { Entry } from '../../features/meetings/entry.svelte';
  import { returningText } from '../../features/participants/en';
  import Frame from '../../portal/Frame.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import { ROOT } from '../../rest/link';
  import { rememberSecret } from '../../storage/prefs';
  import { text } from '../../text';
  import Message from '../../ui/Message.svelte';
  import { recapText as words } from './en-portal';
  import Occurrences from './Occurrences.svelte';
  import VisitorRecap from './VisitorRecap.svelte';

  let { meeting }: { meeting: string } = $props();

  // The meeting never changes during the life of a page.
  // svelte-ignore state_referenced_locally
  const entry = new Entry(meeting);
  // A guest's room token stays valid for some minutes after the call, in the tab of the call.
  // svelte-ignore state_referenced_locally
  entry.api.roomToken = rememberSecret('room', meeting, undefined);
  void entry.check();

  let title = $state(words.title);

  /** `undefined` if the reader may not list the occurrences. */
  async function load(): Promise<HeldOccurrenceList | undefined> {
    const { api } = entry;
    const isGuest = api.userToken === undefined && (!entry.isKnown || Boolean(api.person));
    if (isGuest && api.roomToken === undefined) return undefined;
    const list = await unlessRefused(api.withValidToken(() => new Recap(api, meeting).occurrences()));
    if (list !== undefined) title = words.titleOf(list.meeting_name);
    return list;
  }
</script>

{#if entry.step === 'missing'}
  <Message title={text.errors.MEETING_NOT_FOUND}><a class="button" href={ROOT}>{text.app.home}</a></Message>
{:else if entry.step === 'choosing'}
  <ChoosePerson {entry} otherLabel={returningText.other} />
{:else if entry.step === 'ready'}
  <Frame section="past" {title}>
    <Loaded promise={load()}>
      {#snippet children(list)}
        {#if list === undefined}
          <VisitorRecap {entry} {meeting} />
        {:else}
          <Occurrences {entry} {meeting} {list} />
        {/if}
      {/snippet}
    </Loaded>
  </Frame>
{/if}
