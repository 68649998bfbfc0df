<script lang="ts">
  // The user's connection in plain words: a verdict, then the numbers behind it, and the support file.
  import type { Meeting, Statistics, TrackStatistics } from '@plenary/client';
  import { onMount } from 'svelte';

  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { saveFile } from '../../ui/save-file';
  import type { Roster } from '../participants/roster.svelte';
  import { statisticsText as words } from './en';
  import { limitOf, lossPercent, verdictOf } from './verdict';
  import { describeWeakness } from './weakness';

  interface Props {
    meeting: Meeting;
    roster: Roster;
    isConnected: boolean;
    hasPausedVideo: boolean;
    isServerBusy: boolean;
    onclose: () => void;
  }

  let { meeting, roster, isConnected, hasPausedVideo, isServerBusy, onclose }: Props = $props();

  /** Numbers that change faster are hard to read. */
  const INTERVAL_MS = 2000;

  let statistics = $state.raw<Statistics | undefined>();
  onMount(() => {
    // Rates cover the time since the previous reading, so the first one is not shown.
    void meeting.statistics().catch(() => undefined);
    const read = async (): Promise<void> => {
      statistics = await meeting.statistics().catch(() => undefined);
    };
    const timer = setInterval(() => void read(), INTERVAL_MS);
    return () => clearInterval(timer);
  });

  const weakness = $derived(roster.weakConnections.get(roster.selfId ?? ''));
  const verdict = $derived(verdictOf({ statistics, weakness, hasPausedVideo, isServerBusy, isConnected }));
  const others = $derived(
    [...roster.weakConnections].flatMap(([id, weak]) => {
      const name = nameOf(id);
      return id === roster.selfId || name === undefined ? [] : [{ id, sentence: describeWeakness(weak, name) }];
    }),
  );

  type Row = [label: string, value: string | undefined];

  function nameOf(participant: string): string | undefined {
    const member = roster.participants.get(participant);
    return member && roster.nameOf(member);
  }

  function rate(bits: number): string {
    return bits < 999_500 ? words.kilobits(Math.round(bits / 1000)) : words.megabits(Math.round(bits / 100_000) / 10);
  }

  function trackRows(tracks: readonly TrackStatistics[]): Row[] {
    return tracks
      .filter(({ bitrate }) => bitrate > 0)
      .map(({ source, participant, width, height, framesPerSecond, bitrate }) => {
        const name = nameOf(participant ?? '');
        const parts = [
          ...(width === undefined || height === undefined ? [] : [words.size(width, height)]),
          ...(framesPerSecond === undefined ? [] : [words.frameRate(Math.round(framesPerSecond))]),
          rate(bitrate),
        ];
        return [name === undefined ? words.sources[source] : words.sourcesOf[source](name), words.measures(parts)];
      });
  }

  function networkRows({ path, roundTripMs, availableBitrate, sent, received }: Statistics): Row[] {
    const sendsVideo = sent.some(({ width, bitrate }) => width !== undefined && bitrate > 0);
    return [
      [words.path, path && words.paths[path]],
      [words.roundTrip, roundTripMs === undefined ? undefined : words.milliseconds(roundTripMs)],
      [words.sentLoss, words.percent(lossPercent(sent))],
      [words.receivedLoss, words.percent(lossPercent(received))],
      [words.available, sendsVideo && availableBitrate !== undefined ? rate(availableBitrate) : undefined],
      [words.limit, sendsVideo ? words.limits[limitOf(sent) ?? 'none'] : undefined],
    ];
  }

  async function download(): Promise<void> {
    saveFile(await meeting.supportFile(), `support-${new Date().toISOString().slice(0, 10)}.json`);
  }
</script>

{#snippet section(title: string, rows: Row[])}
  <section>
    <h3>{title}</h3>
    {#if rows.length === 0}
      <p class="quiet">{words.nothing}</p>
    {:else}
      <dl>
        {#each rows.filter(([, value]) => value !== undefined) as [label, value], index (index)}
          <div>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        {/each}
      </dl>
    {/if}
  </section>
{/snippet}

<Dialog title={words.title} name="statistics" {onclose}>
  <div class="statistics">
    <div class="verdict {verdict.level}" role="status" data-testid="verdict">
      <Icon name={({ unknown: 'clock', good: 'check', poor: 'warning' } as const)[verdict.level]} size={22} />
      <p><strong>{verdict.title}</strong> {verdict.advice}</p>
    </div>
    {#if others.length > 0}
      <section>
        <h3>{words.others}</h3>
        <ul class="bare-list">
          {#each others as { id, sentence } (id)}<li>{sentence}</li>{/each}
        </ul>
      </section>
    {/if}
    {#if statistics}
      {@render section(words.sent, trackRows(statistics.sent))}
      {@render section(words.received, trackRows(statistics.received))}
      {@render section(words.network, networkRows(statistics))}
    {/if}
    <footer>
      <button
        type="button"
        class="button plain small"
        aria-describedby="support-file-hint"
        data-testid="support-file"
        onclick={() => void download()}
      >
        <Icon name="download" size={18} />{words.download}
      </button>
      <p id="support-file-hint" class="quiet">{words.downloadHint}</p>
    </footer>
  </div>
</Dialog>

<style>
  .statistics {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 1.1rem;
    width: 30rem;
    max-width: 100%;
    font-size: 0.92rem;
    overflow-wrap: anywhere;
  }

  .verdict {
    display: flex;
    gap: 0.7rem;
    padding: 0.8rem 1rem;
    border: 1px solid transparent;
    border-radius: var(--radius-m);
    background: var(--sunken);
  }

  .good > :global(svg) {
    color: var(--good);
  }

  .poor {
    background: var(--warn-soft);
    color: var(--warn-text);
  }

  strong {
    display: block;
  }

  h3 {
    margin: 0 0 0.3rem;
    font-size: 0.95rem;
  }

  dl,
  dd {
    margin: 0;
  }

  dl > div {
    display: flex;
    flex-wrap: wrap;
    justify-content: space-between;
    column-gap: 1rem;
    padding-block: 0.2rem;
  }

  dt,
  .quiet {
    color: var(--quiet);
  }

  dd {
    font-variant-numeric: tabular-nums;
  }

  footer {
    display: grid;
    justify-items: start;
    gap: 0.5rem;
    padding-block-start: 1rem;
    border-block-start: 1px solid var(--line);
  }

  footer p {
    font-size: 0.82rem;
  }
</style>
