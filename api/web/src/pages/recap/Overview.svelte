<script lang="ts">
  // The key figures, the recordings and, for hosts, the charts of an occurrence.
  import type { AnalyticsReport, Api, HeldOccurrence, StoredRecording } from '@plenary/client';

  import { type Contents, secondsOf } from '../../features/attendance/selection';
  import RemoveMe from '../../features/recordings/RemoveMe.svelte';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import Stats from '../../portal/Stats.svelte';
  import { duration } from '../../text/time';
  import Charts from './Charts.svelte';
  import { recapText as words } from './en-portal';
  import RecordingsCard from './RecordingsCard.svelte';

  interface Props {
    api: Api;
    meeting: string;
    occurrence: HeldOccurrence;
    contents: Contents;
    recordings: readonly StoredRecording[];
    /** Only hosts and co-hosts have the analytics. */
    analytics: AnalyticsReport | undefined;
  }

  let { api, meeting, occurrence, contents, recordings, analytics }: Props = $props();

  const figures = $derived.by(() => {
    const labels = words.figures;
    const { own_seconds: own, attended_seconds: attended } = occurrence;
    const length = { label: labels.duration, value: duration(secondsOf(occurrence)) };
    if (analytics === undefined) return own === null ? [length] : [length, { label: labels.own, value: duration(own) }];
    const all = analytics.meeting_analytics;
    const people = all.total_participants;
    const used = [
      { label: labels.peak, value: all.peak_participants },
      { label: labels.average, value: people > 0 ? duration((attended ?? 0) / people) : 0 },
      { label: labels.messages, value: all.total_chat_messages },
      { label: labels.polls, value: all.total_polls },
      { label: labels.questions, value: all.total_questions },
      { label: labels.screenSharing, value: all.screen_share_duration && duration(all.screen_share_duration * 60) },
    ];
    return [length, { label: labels.people, value: people }, ...used.filter(({ value }) => value !== 0)];
  });
</script>

<Stats items={figures} />
{#if recordings.length > 0}
  <RecordingsCard {api} {meeting} {recordings} />
{/if}
<RemoveMe {api} {meeting} />
{#if analytics !== undefined}
  <Charts {analytics} />
{:else if contents.isRestricted}
  <p class="quiet" data-testid="recap-limits">{words.restricted}</p>
{:else if recordings.length === 0 && contents.present.length === 0}
  <Card><Empty icon="file" title={words.nothing} hint={words.nothingHint} /></Card>
{/if}
