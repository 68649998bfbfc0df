<script lang="ts">
  // The page with a meeting's details. Hosts manage the meeting here; invitees read it and join.
  import { hasRight, Scheduling } from '@plenary/client';

  import Loaded from '../../portal/Loaded.svelte';
  import Portal from '../../portal/Portal.svelte';
  import { loadTexts } from '../telephone/texts';
  import { schedulingText } from './en-portal';
  import { Details } from './meeting-details.svelte';
  import MeetingDetails from './MeetingDetails.svelte';

  let { meeting }: { meeting: string } = $props();
</script>

<Portal section="home" title={schedulingText.details.title}>
  {#snippet children({ api, me })}
    {@const opened = Details.open(new Scheduling(api), meeting, { mayHost: hasRight(me.policy, 'host') })}
    <Loaded promise={Promise.all([opened, me.has_telephone && loadTexts()])}>
      {#snippet children([details])}<MeetingDetails {api} {details} sendsMail={me.sends_mail} />{/snippet}
    </Loaded>
  {/snippet}
</Portal>
