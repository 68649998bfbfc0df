// Plans meetings: their times, settings, invitees and occurrences. Works without joining a meeting.
import type { PermissionName } from '../../protocol/messages';
import type { Api } from '../../rest/api';
import type {
  AddressList,
  BreakoutPermissions,
  Features,
  InvitationLink,
  InviteeList,
  Meeting,
  MeetingDefaults,
  Occurrence,
  RecordingConfig,
  Recurrence,
  User,
  WebinarSettings,
} from '../../rest/generated';

/** The fields of a meeting that can be set. `null` removes a value, and an omitted field keeps it. */
export interface MeetingPlan {
  meeting_name?: string;
  meeting_description?: string;
  meeting_location?: string;
  /** An RFC 3339 time. In a series, it is the earliest possible occurrence, and sets the time of day. */
  meeting_start_time?: string | null;
  meeting_end_time?: string | null;
  /** A rule for a single meeting turns it into a series. */
  recurrence?: (Pick<Recurrence, 'rrule' | 'timezone'> & Partial<Recurrence>) | null;
  /** Any JSON object. Emails about a single meeting give its time in the IANA zone `timezone`, if there is one. */
  meeting_meta_data?: Record<string, unknown>;
  meeting_password?: string | null;
  guests_allowed?: boolean;
  /** People can join by telephone. It needs `guests_allowed`, a server with a telephone number, and no `e2ee`. */
  telephone_enabled?: boolean;
  waiting_room_enabled?: boolean;
  require_host_approval?: boolean;
  /** End-to-end encryption. It can't change while the meeting is live. */
  e2ee?: boolean;
  private_chat?: MeetingDefaults['private_chat'];
  chat_history?: MeetingDefaults['chat_history'];
  recording_access?: MeetingDefaults['recording_access'];
  /** What attendees may do. Omitted permissions keep their values. */
  attendee_permissions?: Partial<Record<PermissionName, boolean>>;
  /** How many people can be in the meeting. Hosts can always join. */
  max_participants?: number;
  features?: Partial<Features>;
  recording_config?: Partial<RecordingConfig>;
  /** All invited people, by user id or email address. They get no email until `Scheduling.invite` is called. */
  participants?: string[];
  /** All co-hosts, by user id or email address. */
  co_hosts?: string[];
  /** All invited presenters, such as a webinar's panellists, by user id or email address. */
  presenters?: string[];
  webinar?: Partial<WebinarSettings>;
  /** What attendees may do in a breakout room, even if `attendee_permissions` denies it. */
  breakout_permissions?: Partial<BreakoutPermissions>;
}

export type Recipient = { user_id: string } | { email: string; name?: string };

/** Every method throws an `ApiError` when the server refuses. */
export class Scheduling {
  constructor(private readonly api: Api) {}

  create(plan: MeetingPlan & { meeting_name: string }): Promise<Meeting> {
    return this.api.request('POST', 'api/meeting', plan);
  }

  read(meeting: string): Promise<Meeting> {
    return this.api.inMeeting(meeting, 'GET', '');
  }

  update(meeting: string, plan: MeetingPlan): Promise<Meeting> {
    return this.api.inMeeting(meeting, 'PATCH', '', { ...plan, ...(plan.recurrence && { meeting_type: 'recurring' }) });
  }

  /** Makes an ended meeting scheduled again, with the same link. */
  async reopen(meeting: string): Promise<void> {
    await this.api.inMeeting(meeting, 'POST', 'reopen');
  }

  /** Deletes a meeting with its chat, files and recordings. People who were invited by email get a cancellation. */
  async delete(meeting: string): Promise<void> {
    await this.api.inMeeting(meeting, 'DELETE', '');
  }

  /** Cancels all future occurrences of a series. Unlike `delete`, this keeps everything from the earlier ones. */
  async endSeries(meeting: string, now = new Date()): Promise<void> {
    await this.#changeRecurrence(meeting, ({ rrule, timezone, also }) => {
      const until = `UNTIL=${now.toISOString().replace(/[-:]|\.\d+/gu, '')}`;
      const parts = rrule.split(';').filter((part) => !/^(?:UNTIL|COUNT)=/u.test(part));
      return { rrule: [...parts, until].join(';'), timezone, also: also.filter((time) => new Date(time) <= now) };
    });
  }

  invitees(meeting: string): Promise<InviteeList> {
    return this.api.inMeeting(meeting, 'GET', 'invitees');
  }

  /** The link that lets people in without the meeting's password. */
  invitationLink(meeting: string): Promise<InvitationLink> {
    return this.api.inMeeting(meeting, 'GET', 'invitation-link');
  }

  /** Revokes that link, and returns the one that replaces it. */
  revokeInvitationLink(meeting: string): Promise<InvitationLink> {
    return this.api.inMeeting(meeting, 'DELETE', 'invitation-link');
  }

  /** Replaces the code in the meeting's `telephone`. People who were invited by email get the new one. */
  async replaceTelephoneCode(meeting: string): Promise<void> {
    await this.api.inMeeting(meeting, 'POST', 'telephone/code');
  }

  /** Invites people, and emails those who have not joined before. */
  async invite(meeting: string, people: readonly Recipient[]): Promise<void> {
    await this.api.inMeeting(meeting, 'POST', 'participants', { participants: people, send_invitation: true });
  }

  /** Lists the occurrences that start at `from` or later. `limit` is at most 200. */
  async occurrences(meeting: string, from: Date, limit: number): Promise<Occurrence[]> {
    const path = `occurrences?from=${from.toISOString()}&limit=${limit}` as const;
    return (await this.api.inMeeting(meeting, 'GET', path)).occurrences;
  }

  moveOccurrence(meeting: string, occurrence: string, to: Date): Promise<Occurrence> {
    return this.api.inMeeting(meeting, 'PATCH', `occurrences/${occurrence}`, { start_time: to.toISOString() });
  }

  async cancelOccurrence(meeting: string, occurrence: string): Promise<void> {
    await this.api.inMeeting(meeting, 'DELETE', `occurrences/${occurrence}`);
  }

  /** Restores a cancelled occurrence, which is one of the times in `recurrence.except`. */
  async restoreOccurrence(meeting: string, occurrence: string): Promise<void> {
    await this.#changeRecurrence(meeting, ({ rrule, timezone, except }) => ({
      rrule,
      timezone,
      except: except.filter((time) => time !== occurrence),
    }));
  }

  /** Downloads a meeting as an iCalendar file. */
  calendarFile(meeting: string): Promise<Blob> {
    return this.api.download(meeting, 'calendar');
  }

  /** Searches the user directory by name or address. The query needs at least two characters. */
  async findPeople(query: string, limit = 10): Promise<User[]> {
    return (await this.api.request('GET', `api/people?q=${encodeURIComponent(query)}&limit=${limit}`)).users;
  }

  /** Finds the email addresses in text from a mail program or a spreadsheet, and lists the rest. */
  readAddresses(text: string): Promise<AddressList> {
    return this.api.request('POST', 'api/addresses', { text });
  }

  async #changeRecurrence(
    meeting: string,
    change: (current: Recurrence) => NonNullable<MeetingPlan['recurrence']>,
  ): Promise<void> {
    const { recurrence } = await this.read(meeting);
    if (recurrence !== null) await this.update(meeting, { recurrence: change(recurrence) });
  }
}
