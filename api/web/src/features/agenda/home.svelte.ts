// The lists of the home page, which follow what is live.
import type { Agenda, AgendaEntry, ListedRecording, LiveMeeting, PastOccurrence } from '@plenary/client';

import { Paged } from '../../portal/paged.svelte';
import { withoutOthersPreparations } from './past-page';

/** The first page is short, because phones show the personal room and the recordings below it. */
const UPCOMING_LIMIT = 5;
const MORE_LIMIT = 10;
const RECENT_LIMIT = 4;

/** The other lists are also reloaded after this many milliseconds, for new invitations and shares. */
const STALE_MS = 60_000;

export class HomeLists {
  readonly live: Paged<LiveMeeting>;
  readonly upcoming: Paged<AgendaEntry>;
  readonly past: Paged<PastOccurrence>;
  readonly recordings: Paged<ListedRecording>;
  #loadedAt = Date.now();

  constructor(agenda: Agenda) {
    this.live = new Paged(async () => ({ items: await agenda.live(), next: undefined }));
    this.upcoming = new Paged(async (cursor) => {
      const limit = cursor === undefined ? UPCOMING_LIMIT : MORE_LIMIT;
      const page = await agenda.planned({ cursor, limit });
      // The others are listed as live or as past meetings.
      return { ...page, items: page.items.filter(({ status }) => status === 'scheduled') };
    });
    this.past = new Paged(async () => ({
      ...withoutOthersPreparations(await agenda.past({ limit: RECENT_LIMIT })),
      next: undefined,
    }));
    this.recordings = new Paged(async () => ({
      ...(await agenda.recordings({ limit: RECENT_LIMIT, compose: false })),
      next: undefined,
    }));
  }

  /** Reloads what is live, and the other lists if they may have changed. Returns whether they may have. */
  async refresh(now: number): Promise<boolean> {
    const ids = (): string => this.live.items.map(({ meeting }) => meeting.id).join();
    const before = ids();
    await this.live.reload();
    const hasChanged = ids() !== before;
    const isOutdated = hasChanged || now - this.#loadedAt >= STALE_MS;
    const due: Paged<unknown>[] = [];
    if (isOutdated) {
      this.#loadedAt = now;
      due.push(this.past);
    }
    // Reloading drops the later pages, which must not happen for no reason while someone reads them.
    if (hasChanged || (isOutdated && this.upcoming.items.length <= UPCOMING_LIMIT)) due.push(this.upcoming);
    if (isOutdated || this.recordings.items.some(({ status }) => status === 'processing')) due.push(this.recordings);
    await Promise.all(due.map((list) => list.reload()));
    return isOutdated;
  }
}
