// The captions of a meeting.
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { CaptionInfo } from '../../protocol/messages';

export interface CaptionEvents {
  /** Lines were added or changed. */
  changed: Captions;
}

/** The maximum number of lines kept; enough for more than a day of speech. */
const MAX_LINES = 20_000;

/** Keeps the captions of our room. Create it before joining. Methods throw an `ApiError`. */
export class Captions extends Emitter<CaptionEvents> {
  #lines: CaptionInfo[] = [];
  /** The server may have lines that we have not received. */
  #lacksLines = true;
  /** Counts line removals, to detect a response that predates a removal and may contain removed lines. */
  #removals = 0;
  /** How far the server's clock is ahead of ours, in milliseconds. */
  #ahead = 0;

  constructor(private readonly meeting: Meeting) {
    super();
    meeting.on('captions', ({ captions }) => {
      for (const line of captions) this.#add(line);
      this.emit('changed', this);
    });
    meeting.on('joined', ({ time }) => {
      this.#lacksLines = true;
      if (time !== undefined) this.#ahead = Date.parse(time) - Date.now();
    });
    meeting.on('room', () => {
      this.#remove(() => true);
    });
    meeting.on('captions_changed', () => {
      const hadAll = !this.#lacksLines;
      this.#remove(({ id }) => id !== undefined);
      // Ignore failures: the next call of `loadEarlier` loads the remaining lines.
      if (hadAll) this.loadEarlier().catch(() => undefined);
    });
  }

  /** The lines since we joined, in spoken order. Lines with `interim` can still change. */
  get lines(): readonly CaptionInfo[] {
    return this.#lines;
  }

  /** Loads earlier lines that were spoken while we were present. Hosts get all lines, even from breakout rooms. */
  async loadEarlier(): Promise<void> {
    if (!this.#lacksLines) return;
    this.#lacksLines = false;
    const removals = this.#removals;
    try {
      const { captions } = await this.meeting.rest('GET', 'captions');
      if (removals !== this.#removals) return;
      const stored = new Map(
        [...captions, ...this.#lines].flatMap((line) => (line.id === undefined ? [] : [[line.id, line]])),
      );
      const interim = this.#lines.filter(({ id }) => id === undefined);
      this.#lines = [
        ...[...stored.values()].sort((one, other) => byStart(one, other) || byPlace(one, other)),
        ...interim,
      ].slice(-MAX_LINES);
      this.emit('changed', this);
    } catch (error) {
      this.#lacksLines = true;
      throw error;
    }
  }

  /** Whether speech recognition is on. */
  get isLive(): boolean {
    return this.meeting.settings.live_captions !== undefined;
  }

  /** Whether the server is configured for speech recognition. */
  get canBeLive(): boolean {
    return this.meeting.recognizesSpeech;
  }

  /** Whether we can write captions. */
  get canWrite(): boolean {
    const { me } = this.meeting;
    return me !== undefined && (me.may_caption === true || me.role === 'host' || me.role === 'co_host');
  }

  /** Turns speech recognition on or off; for hosts. Without `language`, the server detects the language. */
  async setLive(enabled: boolean, language?: string): Promise<void> {
    await this.meeting.rest('PUT', 'captions/live', { enabled, language: language ?? null });
  }

  /**
   * Writes a caption for a participant, or for an unnamed speaker. An `interim` line is replaced by the same
   * participant's next line. `since` is when the speech began, as a `Date.now()` timestamp.
   */
  async write(
    text: string,
    {
      participant,
      interim = false,
      since,
    }: { participant?: string | undefined; interim?: boolean; since?: number } = {},
  ): Promise<void> {
    const at = (time: number): string => new Date(time + this.#ahead).toISOString();
    const times = since === undefined ? {} : { start: at(since), end: at(Date.now()) };
    await this.meeting.rest('POST', 'captions', {
      captions: [{ text, participant_id: participant ?? null, interim, ...times }],
    });
  }

  #remove(isMeant: (line: CaptionInfo) => boolean): void {
    this.#lines = this.#lines.filter((line) => !isMeant(line));
    this.#lacksLines = true;
    this.#removals++;
    this.emit('changed', this);
  }

  /** Adds a line, replacing the same participant's interim line. An empty line only removes the interim line. */
  #add(line: CaptionInfo): void {
    const others = this.#lines.filter((one) => one.interim !== true || one.participant !== line.participant);
    // Insert in spoken order: a long sentence can be recognised later than a short reply to it.
    let place = others.length;
    while (line.interim !== true && place > 0 && byStart(line, others[place - 1] ?? line) < 0) place--;
    if (line.text !== '') others.splice(place, 0, line);
    this.#lines = others.slice(-MAX_LINES);
  }
}

function byStart(one: CaptionInfo, other: CaptionInfo): number {
  return Date.parse(one.start) - Date.parse(other.start);
}

/** An id consists of the log entry's index and the line's index within the entry. */
function byPlace({ id: one = '' }: CaptionInfo, { id: other = '' }: CaptionInfo): number {
  const [entry = 0, line = 0] = one.split('-').map(Number);
  const [otherEntry = 0, otherLine = 0] = other.split('-').map(Number);
  return entry - otherEntry || line - otherLine;
}
