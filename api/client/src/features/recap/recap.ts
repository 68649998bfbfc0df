// What remains of the occurrences of a meeting that have ended. Works without joining the meeting.
import type { CaptionInfo, NotesInfo, PollInfo, QuestionInfo, WhiteboardInfo } from '../../protocol/messages';
import type { Api } from '../../rest/api';
import type {
  AnalyticsReport,
  AttendanceList,
  HeldOccurrence,
  HeldOccurrenceList,
  NotesView,
  SeriesAttendance,
  SharedFile,
  StoredRecording,
} from '../../rest/generated';
import type { MeetingData } from '../../rest/routes';
import type { TableOptions } from '../../tables';
import { type ChatEntry, readEntry } from '../chat/entries';
import type { RecordingReadOptions } from '../recordings/stored-recordings';

/** The start and the end of an occurrence. */
export type Period = Pick<HeldOccurrence, 'started_at' | 'ended_at'>;

export interface RecapPageOptions {
  /** The `next` of the previous page. */
  cursor?: string | undefined;
  /** The maximum number of items, at most 200. */
  limit?: number;
}

export interface RecapPage<Item> {
  items: Item[];
  /** The cursor of the next page, if there is one. */
  next: string | undefined;
}

type Query = Record<string, string | number | boolean | undefined>;
type NamedList<Name extends string> = MeetingData<'GET', Name> & Record<Name, unknown> & { next_cursor?: string };

/** The default number of chat messages on a page. */
const MESSAGES = 100;

/** Every method returns only what the caller may see, and throws an `ApiError` when the server refuses. */
export class Recap {
  constructor(
    private readonly api: Api,
    private readonly meeting: string,
  ) {}

  /** The meeting's name, and its occurrences that have ended, oldest first. */
  async occurrences(): Promise<HeldOccurrenceList> {
    return this.#get('held-occurrences');
  }

  /** A page of the attendees and the absent invitees. This and the next two methods are for hosts and co-hosts. */
  async attendance(
    { started_at: at }: Period,
    options: RecapPageOptions & { status?: 'attended' | 'absent' } = {},
  ): Promise<AttendanceList & { next: string | undefined }> {
    const data = await this.#get('attendance', { at, ...options });
    return { ...data, next: data.next_cursor };
  }

  /** A CSV file with one row for each person, or for each join. */
  exportAttendance(
    { started_at: at }: Period,
    options: TableOptions & { rows?: 'people' | 'visits' } = {},
  ): Promise<Blob> {
    return this.#download('attendance/export', { at, ...options });
  }

  /** The attendance of all dates of a series, by name. */
  async seriesAttendance(options: RecapPageOptions = {}): Promise<SeriesAttendance & { next: string | undefined }> {
    const data = await this.#get('attendance/series', { ...options });
    return { ...data, next: data.next_cursor };
  }

  /** A CSV file with a row for each person, and a column for each date. */
  exportSeriesAttendance(options: TableOptions = {}): Promise<Blob> {
    return this.#download('attendance/series/export', { ...options });
  }

  async analytics({ started_at: at }: Period): Promise<AnalyticsReport> {
    return this.#get('analytics', { at });
  }

  /** A page of the main room's chat, newest first. */
  async messages(period: Period, { cursor, limit = MESSAGES }: RecapPageOptions = {}): Promise<RecapPage<ChatEntry>> {
    // The chat has no cursor, so one more message tells whether there is another page.
    const { messages } = await this.#get('chat', { ...within(period), room: 'main', before: cursor, limit: limit + 1 });
    const found = messages.map(readEntry).reverse();
    return { items: found.slice(0, limit), next: found.length > limit ? found[limit - 1]?.id : undefined };
  }

  exportChat(period: Period, options: TableOptions & { format?: 'text' | 'csv' | 'json' } = {}): Promise<Blob> {
    return this.#download('chat/export', { ...within(period), room: 'main', ...options });
  }

  files(period: Period, options?: RecapPageOptions): Promise<RecapPage<SharedFile>> {
    return this.#page('files', period, options);
  }

  readFile(file: string): Promise<Blob> {
    return this.#download(`files/${file}`);
  }

  /** A URL with which the browser can save a file of any size. It expires after five minutes. */
  async fileLink(file: string): Promise<string> {
    return (await this.#get(`files/${file}/link`)).url;
  }

  polls(period: Period, options?: RecapPageOptions): Promise<RecapPage<PollInfo>> {
    return this.#page('polls', period, options);
  }

  /** A CSV file with one row for each option, or for each named vote. For hosts and co-hosts. */
  exportPolls(period: Period, options: TableOptions & { rows?: 'options' | 'votes' } = {}): Promise<Blob> {
    return this.#download('polls/export', { ...within(period), ...options });
  }

  questions(period: Period, options?: RecapPageOptions): Promise<RecapPage<QuestionInfo>> {
    return this.#page('questions', period, options);
  }

  /** A CSV file. For hosts and co-hosts. */
  exportQuestions(period: Period, options: TableOptions = {}): Promise<Blob> {
    return this.#download('questions/export', { ...within(period), ...options });
  }

  async whiteboards(period: Period): Promise<WhiteboardInfo[]> {
    return (await this.#page('whiteboards', period)).items;
  }

  /** The whiteboard as it is now, which includes changes from later occurrences. Slides are exported by `page`. */
  exportWhiteboard(whiteboard: string, format: 'svg' | 'excalidraw', page?: number): Promise<Blob> {
    return this.#download(`whiteboards/${whiteboard}/export`, { format, page });
  }

  /** The shared notes of each room. */
  async notes(period: Period): Promise<NotesInfo[]> {
    return (await this.#page('notes', period)).items;
  }

  readNotes(notes: string): Promise<NotesView> {
    return this.#get(`notes/${notes}`);
  }

  /** A Markdown file. */
  exportNotes(notes: string): Promise<Blob> {
    return this.#download(`notes/${notes}/export`);
  }

  /** The transcript. Without a `limit`, the page has all of it. */
  captions(period: Period, options?: RecapPageOptions): Promise<RecapPage<CaptionInfo>> {
    return this.#page('captions', period, options);
  }

  /** The recordings of an occurrence, or of all occurrences. Only this method accepts a rejoin token. */
  async recordings(period?: Period, options?: RecordingReadOptions): Promise<StoredRecording[]> {
    return (await this.#page('recordings', period, options)).items;
  }

  /** Reads a list whose field in the response has the name of its path. */
  async #page<Name extends string>(name: Name, period?: Period, options: RecapPageOptions | RecordingReadOptions = {}) {
    const data = (await this.#get(name, { ...within(period), ...options })) as NamedList<Name>;
    return { items: data[name], next: data.next_cursor };
  }

  #get<Path extends string>(path: Path, query: Query = {}) {
    return this.api.inMeeting(this.meeting, 'GET', withQuery(path, query));
  }

  #download(path: string, query: Query = {}): Promise<Blob> {
    return this.api.download(this.meeting, withQuery(path, query));
  }
}

function within(period: Period | undefined): Query {
  return { from: period?.started_at, to: period?.ended_at };
}

function withQuery<Path extends string>(path: Path, query: Query): Path | `${Path}?${string}` {
  const pairs = Object.entries(query).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]]));
  return pairs.length === 0 ? path : `${path}?${new URLSearchParams(pairs).toString()}`;
}
