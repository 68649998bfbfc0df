// Decides how much of a large meeting's roster the page asks for.
import type { Meeting } from '@plenary/client';

/** Enough for the first pages of tiles. */
export const ROSTER_LIMIT = 100;
/** How long a larger part is kept after its last use, so that a list that opens again doesn't load it again. */
const KEEP_MS = 30_000;
/** The roster can lag a second behind the list of speakers. */
const SPEAKER_GRACE_MS = 1_500;
/** A search is sent when typing pauses for this long. */
const TYPING_MS = 200;

export class RosterDemand {
  readonly #needs = new Set<{ count: number }>();
  #limit = ROSTER_LIMIT;
  /** The limit when the node last sent a roster. A node that lags is not asked for ever more. */
  #answered = ROSTER_LIMIT;
  #search = '';
  #searchTimer: ReturnType<typeof setTimeout> | undefined;
  #speakers: readonly string[] = [];
  /** The speakers for whom the part was enlarged. */
  #sought: { ids: string[]; count: number; release: (() => void) | undefined } | undefined;
  #graceTimer: ReturnType<typeof setTimeout> | undefined;
  #shrinkTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly meeting: Meeting) {
    meeting.on('speakers', ({ speakers }) => this.#follow(speakers));
    meeting.on('joined', () => this.#follow([]));
    meeting.on('participants', () => {
      this.#answered = this.#limit;
      this.#follow(this.#speakers);
    });
  }

  /** Asks for at least `count` participants, or for all, until the returned function is called. */
  need(count = Infinity): () => void {
    const need = { count: Math.ceil(count / ROSTER_LIMIT) * ROSTER_LIMIT };
    this.#needs.add(need);
    if (need.count > this.#limit) this.#apply();
    return () => {
      if (!this.#needs.delete(need) || this.#limit === ROSTER_LIMIT) return;
      clearTimeout(this.#shrinkTimer);
      this.#shrinkTimer = setTimeout(() => this.#apply(), KEEP_MS);
    };
  }

  /** Also asks for the first `count` participants whose names match, until the returned function is called. */
  search(text: string, count: number): () => void {
    const release = this.need(count);
    this.#setSearch(text);
    return () => {
      release();
      this.#setSearch('');
    };
  }

  #setSearch(text: string): void {
    clearTimeout(this.#searchTimer);
    this.#searchTimer = setTimeout(() => {
      this.#search = text;
      this.#apply();
    }, TYPING_MS);
  }

  #apply(): void {
    this.#limit = Math.max(ROSTER_LIMIT, ...[...this.#needs].map(({ count }) => count));
    this.meeting.limitRoster(this.#limit, this.#search);
  }

  #unknownSpeakers(): string[] {
    return this.meeting.isRosterPartial ? this.#speakers.filter((id) => !this.meeting.everyone.has(id)) : [];
  }

  /** All pages miss the same speaker simultaneously, so they double their part instead of asking for everyone. */
  #follow(speakers: readonly string[]): void {
    this.#speakers = speakers;
    if (this.#sought !== undefined) this.#seek(this.#sought.ids, this.#sought.count);
    const unknown = this.#unknownSpeakers();
    if (unknown.length === 0 || this.#graceTimer !== undefined) return;
    this.#graceTimer = setTimeout(() => {
      this.#graceTimer = undefined;
      const ids = this.#unknownSpeakers().filter((id) => unknown.includes(id));
      if (ids.length > 0) this.#seek(ids, this.#answered * 2);
      // After a doubling, wait for the node's answer instead.
      else this.#follow(this.#speakers);
    }, SPEAKER_GRACE_MS);
  }

  /** Needs `count` participants whenever one of `ids` speaks. */
  #seek(ids: string[], count: number): void {
    this.#sought?.release?.();
    const speaks = ids.some((id) => this.#speakers.includes(id));
    this.#sought = { ids, count, release: speaks ? this.need(count) : undefined };
  }
}
