<script lang="ts">
  // Asks an attendee whether they go on stage, and tells the host who invited them if they don't.
  import { untrack } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import type { Notices } from '../../ui/notices.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { webinarText as words } from './en-live';
  import type { WebinarState } from './webinar.svelte';

  let { webinar, roster, notices }: { webinar: WebinarState; roster: Roster; notices: Notices } = $props();

  const requests = new Requests();
  const { meeting, invitees } = $derived(webinar);

  $effect(() => {
    const { participants } = roster;
    untrack(() => {
      for (const [id, wasInvited] of invitees) {
        const member = participants.get(id);
        if (member?.stage === 'invited') invitees.set(id, true);
        else if (wasInvited || member?.stage === 'accepted') {
          invitees.delete(id);
          if (member?.role === 'attendee' && member.stage === undefined)
            notices.show({ key: 'stage-invitation', title: words.invitationEnded(roster.nameOf(member)), text: '' });
        }
      }
    });
  });
</script>

<div role="status">
  {#if roster.self?.stage === 'invited'}
    <div class="banner" role="dialog" tabindex="-1" aria-label={words.invited} data-testid="stage-invitation">
      <p>{words.invited}</p>
      <button
        type="button"
        class="primary"
        data-testid="accept-stage"
        onclick={() => void requests.run(meeting.joinStage())}
      >
        {words.accept}
      </button>
      <button type="button" data-testid="decline-stage" onclick={() => void requests.run(meeting.leaveStage())}>
        {words.decline}
      </button>
      {#if requests.error !== ''}<p role="alert">{requests.error}</p>{/if}
    </div>
  {/if}
</div>
