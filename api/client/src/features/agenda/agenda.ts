// The signed-in user's meetings and recordings, across meetings.
import type { Page } from '../../paged-list';
import type { Api } from '../../rest/api';
import type { AgendaEntry, AgendaMeeting, ListedRecording, LiveMeeting, PastOccurrence } from '../../rest/generated';
import { type PageQuery, readPage } from '../../rest/lists';
import type { RecordingReadOptions } from '../recordings/stored-recordings';

export interface PlannedOptions extends PageQuery {
  /** An RFC 3339 time, or a date in UTC. By default, the list begins with what is not over yet. */
  from?: string;
  to?: string;
}

export interface PastOptions extends PageQuery {
  /** Words that must all be in the name of the meeting or of its creator. Past meetings also match by description. */
  q?: string;
}

export interface RecordingListOptions extends PastOptions, RecordingReadOptions {
  /** `all` is for administrators. */
  scope?: 'mine' | 'all';
}

export class Agenda {
  constructor(private readonly api: Api) {}

  /** The meetings that are live, latest start first. This is cheap enough to poll. */
  async live(): Promise<readonly LiveMeeting[]> {
    return (await readPage(this.api, 'api/agenda/live', {})).items;
  }

  /** The planned occurrences, earliest first. */
  planned(options: PlannedOptions = {}): Promise<Page<AgendaEntry>> {
    return readPage(this.api, 'api/agenda', { ...options });
  }

  /** Removes a meeting or series from the user's planned and live meetings and calendar feed. They keep their access. */
  async hide(meeting: string): Promise<void> {
    await this.api.request('PUT', `api/agenda/hidden/${encodeURIComponent(meeting)}`);
  }

  /** Undoes `hide`. */
  async show(meeting: string): Promise<void> {
    await this.api.request('DELETE', `api/agenda/hidden/${encodeURIComponent(meeting)}`);
  }

  /** The meetings that the user has hidden, newest first. */
  async hidden(): Promise<readonly AgendaMeeting[]> {
    return (await readPage(this.api, 'api/agenda/hidden', {})).items;
  }

  /** The occurrences that were held, newest first. */
  past(options: PastOptions = {}): Promise<Page<PastOccurrence>> {
    return readPage(this.api, 'api/agenda/past', { ...options });
  }

  /** The recordings that the user may see, including those shared with them, newest first. */
  recordings(options: RecordingListOptions = {}): Promise<Page<ListedRecording>> {
    return readPage(this.api, 'api/recordings', { ...options });
  }
}
