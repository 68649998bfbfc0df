// A meeting's stored recordings, for pages that list and play them. Works without joining the meeting.
import type { Page } from '../../paged-list';
import type { Api, Method } from '../../rest/api';
import type {
  RecordedSpan,
  RecordingAccess,
  RecordingDetails,
  RecordingPlayback,
  RecordingSearch,
  RecordingShare,
  RecordingSummary,
  ShareAudience,
  StoredRecording,
  SummaryPoint,
  TranscriptLine,
} from '../../rest/generated';
import { withQuery } from '../../rest/lists';

export interface RecordingReadOptions {
  /** Reading a recording counts as a request for its composite video, unless this is `false`. */
  compose?: boolean;
}

export interface RecordingSearchOptions {
  /** Searches only this recording. */
  recording?: string | undefined;
  /** The `next` of the previous page. */
  cursor?: string | undefined;
}

/** Its text has up to 300 characters. */
export type SummaryPointDraft = Omit<SummaryPoint, 'url'>;

/**
 * Every method throws an `ApiError` when the server refuses. To play a shared recording without an account, create the
 * `Api` with the token from the link of the share or of an email invitation as its `userToken`.
 */
export class StoredRecordings {
  constructor(
    private readonly api: Api,
    private readonly meeting: string,
  ) {}

  /** Lists the recordings, oldest first. The list is empty if the caller may not see any. */
  async list({ compose }: RecordingReadOptions = {}): Promise<StoredRecording[]> {
    return (await this.api.inMeeting(this.meeting, 'GET', withQuery('recordings', { compose }))).recordings;
  }

  /** The caller's participant id if they are in one of the recordings, even one that they can't see. */
  async recordedAs(): Promise<string | undefined> {
    const path = withQuery('recordings', { compose: false });
    return (await this.api.inMeeting(this.meeting, 'GET', path)).recorded_as;
  }

  /** Erases a participant from all recordings and captions of the meeting. People can erase themselves. */
  async erase(participant: string): Promise<void> {
    await this.api.inMeeting(this.meeting, 'DELETE', `participants/${participant}/recordings`);
  }

  async read(recording: string, { compose }: RecordingReadOptions = {}): Promise<RecordingDetails> {
    const details = await this.api.inMeeting(this.meeting, 'GET', withQuery(`recordings/${recording}`, { compose }));
    // Keep the renewed token: guests have no other credential, and may watch for longer than a token lasts.
    this.api.roomToken = details.access_token ?? this.api.roomToken;
    return details;
  }

  /** What a player needs for a recording that is ready. With `uncut`, hosts also get the cuts that can be undone. */
  async playback(recording: string, { uncut = false } = {}): Promise<RecordingPlayback> {
    return this.#ask('GET', withQuery(`${recording}/playback`, { uncut: uncut || undefined }));
  }

  /**
   * Finds words in slides and transcripts, oldest recording first. A page can be empty although another follows. It is
   * incomplete if a recording can't be read at the moment.
   */
  async search(
    words: string,
    { recording, cursor }: RecordingSearchOptions = {},
  ): Promise<Page<RecordingSearch['recordings'][number]>> {
    const found = await this.#ask('GET', withQuery('search', { q: words, recording_id: recording, cursor }));
    return { items: found.recordings, next: found.next_cursor, isIncomplete: found.unreadable.length > 0 };
  }

  async transcript(recording: string): Promise<TranscriptLine[]> {
    return (await this.#ask('GET', `${recording}/transcript`)).lines;
  }

  /** Queues the transcription of the speech that has no lines yet, if the recording has `can_transcribe`. */
  async requestTranscript(recording: string): Promise<void> {
    await this.#ask('POST', `${recording}/transcript`, {});
  }

  /** Replaces the text of a transcript's line with 1 to 500 characters; for hosts. */
  async correctLine(recording: string, line: string, text: string): Promise<void> {
    await this.#ask('PATCH', `${recording}/transcript/${encodeURIComponent(line)}`, { text });
  }

  async deleteLine(recording: string, line: string): Promise<void> {
    await this.#ask('DELETE', `${recording}/transcript/${encodeURIComponent(line)}`);
  }

  /** The machine-made summary. Only hosts get it before it is released, and can use the next three methods. */
  async summary(recording: string): Promise<RecordingSummary> {
    return this.#ask('GET', `${recording}/summary`);
  }

  /**
   * `points` replaces all points, with up to 25. That also releases the summary, unless `released` is false. With the
   * `revision` that was read, this fails with status 409 if the summary has changed since.
   */
  async changeSummary(
    recording: string,
    { points, released, revision }: { points?: readonly SummaryPointDraft[]; released?: boolean; revision?: number },
  ): Promise<void> {
    const drafts = points?.map(({ type, text, start_ms }) => ({ type, text, start_ms }));
    await this.#ask('PATCH', `${recording}/summary`, { points: drafts, released, revision });
  }

  /** Queues a new summary, which replaces the present one when it is done. */
  async requestSummary(recording: string): Promise<void> {
    await this.#ask('POST', `${recording}/summary`, {});
  }

  async deleteSummary(recording: string): Promise<void> {
    await this.#ask('DELETE', `${recording}/summary`);
  }

  /** A preview picture, in JPEG or WebP; `undefined` if the recording has none. */
  async thumbnail(recording: string): Promise<Blob | undefined> {
    const picture = await this.api.download(this.meeting, `recordings/${recording}/thumbnail`);
    return picture.size === 0 ? undefined : picture;
  }

  /**
   * Keeps a recording for `days` after it ends, or with `null` for as long as the meeting exists. This and the
   * following methods are for hosts only.
   */
  async keep(recording: string, days: number | null): Promise<void> {
    await this.#ask('PATCH', recording, { retention_days: days });
  }

  /** Gives a recording a title, or removes it with `null`. */
  async setTitle(recording: string, title: string | null): Promise<void> {
    await this.#ask('PATCH', recording, { title });
  }

  /** Replaces all cuts that can be undone. Only hosts still get what is cut. */
  async setCuts(recording: string, cuts: readonly RecordedSpan[]): Promise<void> {
    await this.#ask('PATCH', recording, { cuts: cuts.map(spanOf) });
  }

  /** Deletes the content of these existing cuts for good. The recording is `processing` meanwhile. */
  async purge(recording: string, cuts: readonly RecordedSpan[]): Promise<void> {
    await this.#ask('POST', `${recording}/purge`, { cuts: cuts.map(spanOf) });
  }

  /** Retries creating the composite. */
  async compose(recording: string): Promise<void> {
    await this.#ask('PATCH', recording, { compose: true });
  }

  /** Sets what those who attended may do with a recording, in place of the meeting's `recording_access`. */
  async setAccess(recording: string, access: RecordingAccess): Promise<void> {
    await this.#ask('PUT', `${recording}/access`, { access });
  }

  /**
   * Lets more people play a recording, until `expiresAt` or with `null` until the share is withdrawn. The link stays the
   * same as long as the audience does. Without `access`, the audience keeps what it has, or can only play.
   */
  async share(
    recording: string,
    audience: ShareAudience,
    expiresAt: Date | null,
    access?: Exclude<RecordingAccess, 'hosts'>,
  ): Promise<RecordingShare> {
    const body = { audience, expires_at: expiresAt?.toISOString() ?? null, access };
    return this.#ask('PUT', `${recording}/share`, body);
  }

  /** Ends the share of a recording, and all of its links. */
  async stopSharing(recording: string): Promise<void> {
    await this.#ask('DELETE', `${recording}/share`);
  }

  async delete(recording: string): Promise<void> {
    await this.#ask('DELETE', recording);
  }

  #ask<M extends Method, P extends string>(method: M, path: P, body?: object) {
    return this.api.inMeeting(this.meeting, method, `recordings/${path}`, body);
  }
}

const spanOf = ({ start_ms, end_ms }: RecordedSpan): RecordedSpan => ({ start_ms, end_ms });
