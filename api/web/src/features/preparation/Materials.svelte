<script lang="ts">
  // The slides, polls and groups of one date. Without `date`, those that are for no date in particular.
  import type { PlannedMeeting } from '@plenary/client';

  import { Requests } from '../../rest/requests.svelte';
  import SlidesCard from '../slides/SlidesCard.svelte';
  import DraftPolls from './DraftPolls.svelte';
  import GroupPlan from './GroupPlan.svelte';
  import type { Materials, Prepared } from './prepared.svelte';

  interface Props {
    prepared: Prepared;
    materials: Materials;
    features: PlannedMeeting['features'];
    date?: string;
  }

  let { prepared, materials, features, date }: Props = $props();

  const requests = new Requests();
  const dated = $derived(date === undefined ? {} : { date });
</script>

{#if features.whiteboard_enabled}
  <SlidesCard
    api={prepared.api}
    meeting={prepared.meeting}
    decks={materials.decks}
    onchange={() => void requests.run(prepared.load())}
    {...dated}
  />
{/if}
<DraftPolls {prepared} polls={materials.polls} {...dated} />
{#if date !== undefined && features.breakout_rooms_enabled}
  <GroupPlan {prepared} groups={materials.groups} {date} />
{/if}
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
