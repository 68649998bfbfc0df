<script lang="ts">
  // The tabs of one occurrence. A part that is empty, or that the reader may not see, has no tab.
  import { type HeldOccurrence, Recap, Slides } from '@plenary/client';

  import Attendance from '../../features/attendance/Attendance.svelte';
  import { attendanceText } from '../../features/attendance/en-portal';
  import { findContents, type Tab, unlessRefused } from '../../features/attendance/selection';
  import SeriesAttendance from '../../features/attendance/SeriesAttendance.svelte';
  import { ImageCache } from '../../features/files/image-cache';
  import type { Entry } from '../../features/meetings/entry.svelte';
  import { qualityText } from '../../features/quality/en-portal';
  import MeetingQuality from '../../features/quality/MeetingQuality.svelte';
  import Card from '../../portal/Card.svelte';
  import type { Save } from '../../portal/downloads';
  import Loaded from '../../portal/Loaded.svelte';
  import Tabs from '../../portal/Tabs.svelte';
  import Chat from './Chat.svelte';
  import { recapText as words } from './en-portal';
  import Files from './Files.svelte';
  import Notes from './Notes.svelte';
  import Overview from './Overview.svelte';
  import Polls from './Polls.svelte';
  import Questions from './Questions.svelte';
  import Transcript from './Transcript.svelte';
  import Whiteboards from './Whiteboards.svelte';

  interface Props {
    entry: Entry;
    meeting: string;
    occurrence: HeldOccurrence;
    isLatest: boolean;
    hasSeveralDates: boolean;
    save: Save;
    /** The tab that the address names. */
    wanted: string | null;
    addressOf: (tab: Tab) => string;
    onopen: (address: string) => void;
  }

  let { entry, meeting, occurrence, isLatest, hasSeveralDates, save, wanted, addressOf, onopen }: Props = $props();

  const labels = { ...words.tabs, attendance: attendanceText.title, series: attendanceText.series.title };
  const recap = $derived(new Recap(entry.api, meeting));
  const images = $derived(new ImageCache({ read: (file) => recap.readFile(file) }));
  const recordingsApi = $derived(entry.recordingsApi());
  /** Only hosts and co-hosts get the totals. */
  const isHost = $derived(occurrence.people !== null);

  const loading = $derived(
    Promise.all([
      findContents(recap, occurrence),
      unlessRefused(new Recap(recordingsApi, meeting).recordings(occurrence, { compose: false })),
      isHost ? recap.analytics(occurrence) : undefined,
    ]),
  );

  /** Changes the tab without loading the page again. A click that opens a new window is left to the browser. */
  function onclick(event: MouseEvent): void {
    const link = (event.target as Element).closest('a');
    if (link === null || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    onopen(link.href);
  }
</script>

<Loaded promise={loading}>
  {#snippet children([contents, recordings = [], analytics])}
    {@const tabs = [
      'overview',
      ...(isHost ? ['attendance'] : []),
      ...(isHost && hasSeveralDates ? ['series'] : []),
      ...contents.present,
      ...(isHost ? ['quality'] : []),
    ] as Tab[]}
    {@const tab = tabs.find((name) => name === wanted) ?? 'overview'}
    {#if tabs.length > 1}
      <div role="presentation" {onclick}>
        <Tabs
          label={words.sections}
          tabs={tabs.map((name) => ({
            href: addressOf(name),
            label: name === 'whiteboards' && contents.slides ? words.slidesTab[contents.slides] : labels[name],
            isCurrent: name === tab,
            testid: `tab-${name}`,
          }))}
        />
      </div>
    {/if}
    {#if tab === 'overview'}
      <Overview api={recordingsApi} {meeting} {occurrence} {contents} {recordings} {analytics} />
    {:else if tab === 'attendance'}
      <Attendance {recap} {occurrence} {save} />
    {:else if tab === 'series'}
      <SeriesAttendance {recap} {save} />
    {:else if tab === 'chat'}
      <Chat {recap} {meeting} {occurrence} {images} {save} />
    {:else if tab === 'files'}
      <Files {recap} {occurrence} {images} />
    {:else if tab === 'polls'}
      <Polls {recap} {occurrence} {isHost} {save} />
    {:else if tab === 'questions'}
      <Questions {recap} {occurrence} {isHost} {save} />
    {:else if tab === 'whiteboards'}
      <Whiteboards {recap} slides={Slides.of(entry.api, meeting)} {occurrence} {isLatest} {save} />
    {:else if tab === 'notes'}
      <Notes {recap} {occurrence} {save} />
    {:else if tab === 'transcript'}
      <Transcript {recap} {occurrence} {save} />
    {:else}
      <Card title={words.tabs.quality} description={qualityText.intro}>
        <MeetingQuality api={entry.api} {meeting} since={occurrence.started_at} until={occurrence.ended_at} />
      </Card>
    {/if}
  {/snippet}
</Loaded>
