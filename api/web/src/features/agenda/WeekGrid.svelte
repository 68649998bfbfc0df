<script lang="ts">
  // Seven days on a time grid. On narrow screens, they are lists below each other.
  import type { AgendaEntry } from '@plenary/client';

  import type { Day } from '../../portal/days';
  import { localTime } from '../../portal/wall-clock';
  import { formatted, time, zone } from '../../text/time';
  import { agendaText as words } from './en-portal';
  import { clockRange, formattedDay } from './labels';
  import { detailsLink, joinLink, recapLink } from './links';
  import { blocksOf, hoursOf } from './week';

  interface Props {
    days: readonly { day: Day; entries: readonly AgendaEntry[] }[];
    now: number;
    isLoading: boolean;
  }

  let { days, now, isLoading }: Props = $props();

  const columns = $derived(days.map(({ day, entries }) => ({ day, blocks: blocksOf(entries, zone()) })));
  const hours = $derived(hoursOf(columns.flatMap(({ blocks }) => blocks)));
  const clock = $derived(localTime(now, zone()));
  /** The distance of a time from the top of the grid, in hours. */
  const offset = (minutes: number): number => minutes / 60 - (hours[0] ?? 0);

  function linkOf({ meeting, status, started_at: started }: AgendaEntry): string {
    if (status === 'live') return joinLink(meeting.id);
    return started === null ? detailsLink(meeting.id) : recapLink(meeting.id, started);
  }

  function timesOf({ start_time: start, end_time: end, status }: AgendaEntry): string {
    const times = end === null ? time(start) : clockRange(start, end);
    return { scheduled: '', live: `${words.live.badge} · `, ended: `${words.week.ended} · ` }[status] + times;
  }
</script>

<div class="week" style:--hours={hours.length} aria-busy={isLoading} data-testid="week">
  <div class="hours quiet" aria-hidden="true">
    {#each hours as hour (hour)}<span>{formatted(hour * 3_600_000, { hour: 'numeric', timeZone: 'UTC' })}</span>{/each}
  </div>
  {#each columns as { day, blocks } (day)}
    <div class="day">
      <h4 aria-current={day === clock.day ? 'date' : undefined}>
        <span class="quiet">{formattedDay(day, { weekday: 'short' })}</span>
        <span class="number">{Number(day.slice(8))}</span>
      </h4>
      <div class="slots">
        <ul class="bare-list">
          {#each blocks as { entry, from, to, lane, lanes } (entry.meeting.id + entry.start_time)}
            <li
              style:--top={offset(from)}
              style:--length={(to - from) / 60}
              style:--lane={lane}
              style:--lanes={lanes}
              class:short={to - from < 50}
            >
              <a
                class={entry.status}
                href={linkOf(entry)}
                title="{entry.meeting.meeting_name}, {timesOf(entry)}"
                data-testid="week-meeting"
              >
                <strong dir="auto">{entry.meeting.meeting_name}</strong>
                <span>{timesOf(entry)}</span>
              </a>
            </li>
          {/each}
        </ul>
        {#if blocks.length === 0 && !isLoading}<p class="free quiet">{words.week.freeDay}</p>{/if}
        {#if day === clock.day && hours.includes(Math.floor(clock.minutes / 60))}
          <div class="now" style:--top={offset(clock.minutes)}></div>
        {/if}
      </div>
    </div>
  {/each}
</div>

<style>
  .week {
    --hour: 3.25rem;
    --head: 3.75rem;
    display: grid;
  }

  h4 {
    display: grid;
    align-content: start;
    justify-items: center;
    margin: 0;
    font-size: 0.8rem;
    font-weight: 550;
  }

  .number {
    display: grid;
    place-items: center;
    width: 2rem;
    height: 2rem;
    border-radius: 50%;
    font-size: 1.05rem;
  }

  [aria-current] .number {
    background: var(--accent);
    color: var(--on-accent);
  }

  a {
    display: grid;
    align-content: start;
    height: 100%;
    padding: 0.45rem 0.7rem;
    overflow: hidden;
    border-inline-start: 3px solid var(--accent);
    border-radius: 6px;
    background: color-mix(in srgb, var(--accent) 16%, var(--surface));
    color: var(--text);
    font-size: 0.875rem;
    text-decoration: none;
    overflow-wrap: anywhere;
  }

  a:hover strong {
    text-decoration: underline;
  }

  strong {
    font-weight: 600;
  }

  .live {
    border-color: var(--good-text);
    background: var(--good-soft);
  }

  .ended {
    border-color: var(--quiet);
    background: var(--sunken);
  }

  @media (max-width: 860px) {
    .hours,
    .now {
      display: none;
    }

    .day {
      display: grid;
      grid-template-columns: 2.5rem minmax(0, 1fr);
      align-items: center;
      gap: 0.75rem;
      padding-block: 0.5rem;
      border-top: 1px solid var(--line);
    }

    h4 {
      align-self: start;
    }

    ul {
      display: grid;
      gap: 0.4rem;
    }

    .free {
      font-size: 0.875rem;
    }
  }

  @media (min-width: 861px) {
    .week {
      grid-template-columns: auto repeat(7, minmax(0, 1fr));
    }

    .hours {
      display: grid;
      grid-auto-rows: var(--hour);
      padding: calc(var(--head) - 0.55rem) 0.6rem 0 0;
      font-size: 0.75rem;
      text-align: end;
    }

    h4 {
      height: var(--head);
    }

    .slots {
      position: relative;
      height: calc(var(--hours) * var(--hour) + 1px);
      border-inline-start: 1px solid var(--line);
      background: linear-gradient(var(--line) 1px, transparent 1px) 0 0 / 100% var(--hour);
    }

    .free {
      display: none;
    }

    li,
    .now {
      position: absolute;
      top: calc(var(--top) * var(--hour));
    }

    li {
      inset-inline-start: calc(var(--lane) / var(--lanes) * 100%);
      width: calc(100% / var(--lanes));
      height: calc(var(--length) * var(--hour));
      padding: 2px 2px 1px;
    }

    a {
      padding: 0.2rem 0.35rem;
      font-size: 0.78rem;
      line-height: 1.35;
    }

    a > * {
      overflow: hidden;
      text-overflow: ellipsis;
      white-space: nowrap;
    }

    /* A short meeting has room for one line. Screen readers and its tooltip still give the time. */
    .short span {
      height: 0;
    }

    .now {
      width: 100%;
      border-top: 2px solid var(--danger);
      pointer-events: none;
    }
  }
</style>
