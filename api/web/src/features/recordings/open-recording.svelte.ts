// What a recording's page has loaded, and when it has to load it again.
import {
  ApiError,
  type RecordingDetails,
  type RecordingSummary,
  type StoredRecordings,
  type TranscriptLine,
} from '@plenary/client';

import { peopleText } from '../participants/en';
import { DistinctPeople } from './player/distinct-people';
import { Playback } from './player/playback.svelte';
import { startPosition } from './player/resume';

/** The polling intervals for the recording's status, for the progress of its jobs, and for what a whole class awaits. */
const [SOON_MS, LATER_MS, RARELY_MS] = [1000, 5000, 15_000];

/** Changes when the details suggest that there is something else to play. */
const outlineOf = ({ start_ms, end_ms, gaps, cuts, missing }: RecordingDetails): string =>
  JSON.stringify([start_ms, end_ms, gaps, cuts, missing]);

/** Returns a function that loads a value. Of overlapping calls, only the last one stores it. Failures keep the old one. */
function reloader<T>(read: () => Promise<T>, store: (value: T) => void): () => Promise<void> {
  let latest: Promise<T> | undefined;
  return () => {
    const request = (latest = read());
    return request.then(
      (value) => void (request === latest && store(value)),
      () => undefined,
    );
  };
}

export class OpenRecording {
  recording = $state.raw<RecordingDetails | undefined>();
  playback = $state.raw<Playback | undefined>();
  /** These two are undefined until they have been loaded for the current version. */
  lines = $state.raw<readonly TranscriptLine[] | undefined>();
  summary = $state.raw<RecordingSummary | undefined>();
  /** The server no longer gives the recording to this viewer. After an erasure, it comes back. */
  isGone = $state(false);
  /** The server has got this page's request for the composite. */
  hasAsked = $state(false);
  #wantsComposite = $state(false);
  /** A host also plays what is cut. */
  isUncut = $state(false);
  readonly isComposing = $derived(['waiting', 'composing'].includes(this.recording?.composition.status ?? ''));
  /** A class that only watches has no need to follow the composite's progress. */
  readonly followsComposite = $derived(
    this.isComposing &&
      (this.hasAsked || (this.recording?.can_change === true && !this.recording.composition.on_demand)),
  );
  /** How often to call `look`. */
  readonly interval = $derived.by(() => {
    const { recording } = this;
    if (recording === undefined || recording.status === 'failed') return undefined;
    if (this.isGone) return RARELY_MS;
    if (recording.status !== 'ready') return SOON_MS;
    if (recording.missing === 'unavailable' || this.followsComposite || this.summary?.progress) return LATER_MS;
    if (recording.transcription && recording.can_change) return LATER_MS;
    const hasAll = this.lines && this.summary && this.hasAsked === this.#wantsComposite;
    return hasAll && !recording.transcription ? undefined : RARELY_MS;
  });
  readonly readTranscript = reloader(
    () => this.load(() => this.recordings.transcript(this.id), false),
    (lines) => (this.lines = this.#people.nameLines(lines)),
  );
  readonly readSummary = reloader(
    () => this.load(() => this.recordings.summary(this.id), false),
    (summary) => (this.summary = summary),
  );
  readonly #people = new DistinctPeople(peopleText.numbered);
  /** The outline for which the player has its layout. Undefined if it needs a new one anyway. */
  #outline: string | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #next: Promise<RecordingDetails> | undefined;

  /** `load` runs requests. If one fails that `isNeeded`, the page shows the error. */
  constructor(
    readonly recordings: StoredRecordings,
    readonly id: string,
    private readonly load: <T>(request: () => Promise<T>, isNeeded: boolean) => Promise<T>,
  ) {}

  /** Fetches the recording. One request runs at a time, so that an older response never replaces a newer one. */
  look(): Promise<RecordingDetails> {
    this.#next ??= this.#queue.then(() => {
      this.#next = undefined;
      return this.#read().catch((error: unknown) => {
        if (error instanceof ApiError && [401, 403, 404].includes(error.status))
          [this.isGone, this.#outline] = [true, undefined];
        throw error;
      });
    });
    this.#queue = this.#next.catch(() => undefined);
    return this.#next;
  }

  askForComposite(): Promise<RecordingDetails> {
    this.#wantsComposite = true;
    return this.look();
  }

  async setUncut(isUncut: boolean): Promise<void> {
    if (isUncut === this.isUncut) return;
    this.isUncut = isUncut;
    await this.#renew();
  }

  async #renew(): Promise<void> {
    await this.#queue;
    this.#outline = undefined;
    await this.look();
  }

  async #read(): Promise<RecordingDetails> {
    const { recordings, id } = this;
    const asks = this.#wantsComposite;
    const details = await this.load(() => recordings.read(id, asks ? {} : { compose: false }), !this.recording);
    const now = this.#people.nameDetails(details);
    const version = this.playback?.layout.version;
    if (now.status !== 'ready') this.#outline = undefined;
    else if (outlineOf(now) !== this.#outline) await this.#readLayout(now);
    else this.playback?.links.replaceDetails(now);
    // Playback doesn't wait for these texts. A new version, after a cut or an erasure, has withdrawn the summary.
    const isTranscribed = now.status === 'ready' && Boolean(this.recording?.transcription) && !now.transcription;
    if (isTranscribed || version !== this.playback?.layout.version) this.lines = this.summary = undefined;
    if (now.status === 'ready' && !this.lines) void this.readTranscript();
    if (now.status === 'ready' && (!this.summary || this.summary.progress)) void this.readSummary();
    [this.recording, this.hasAsked, this.isGone] = [now, asks, false];
    return now;
  }

  async #readLayout(recording: RecordingDetails): Promise<void> {
    const { recordings, id, isUncut } = this;
    const fetched = await this.load(() => recordings.playback(id, { uncut: isUncut }), !this.playback);
    const content = { recording, layout: this.#people.nameScenes(fetched), isUncut };
    if (this.playback === undefined) this.playback = new Playback(content, () => this.#renew(), startPosition(id));
    else this.playback.links.replace(content);
    this.#outline = outlineOf(recording);
  }
}
