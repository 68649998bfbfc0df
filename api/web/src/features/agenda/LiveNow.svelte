<script lang="ts">
  // The user's meetings that are live.
  import type { AgendaMeeting, LiveMeeting } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import { time } from '../../text/time';
  import { agendaText as words } from './en-portal';
  import HideButton from './HideButton.svelte';
  import { dayAndTime, hostOf, today } from './labels';
  import { detailsLink, joinLink } from './links';
  import Row from './Row.svelte';

  interface Props {
    meetings: readonly LiveMeeting[];
    now: number;
    /** The user's id. They cancel their own meetings instead of hiding them. */
    me: string;
    onhide: (meeting: AgendaMeeting) => void;
  }

  let { meetings, now, me, onhide }: Props = $props();
</script>

<Card title={words.live.title} testid="live-now">
  <ul class="bare-list">
    {#each meetings as { meeting, started_at: start, participant_count: count } (meeting.id)}
      <Row
        title={meeting.meeting_name}
        href={detailsLink(meeting.id)}
        facts={[
          words.live.since(today(start) === today(now) ? time(start) : dayAndTime(start, now)),
          count !== null && (count === 0 ? words.live.nobody : words.people(count)),
          hostOf(meeting),
        ]}
        testid="live-meeting"
      >
        {#snippet lead()}<span class="badge good">{words.live.badge}</span>{/snippet}
        <a
          class="button small"
          href={joinLink(meeting.id)}
          aria-label={words.joinNamed(meeting.meeting_name)}
          data-testid="join-meeting"
        >
          {words.join}
        </a>
        {#if meeting.creator_id !== me}<HideButton {meeting} {onhide} />{/if}
      </Row>
    {/each}
  </ul>
</Card>
