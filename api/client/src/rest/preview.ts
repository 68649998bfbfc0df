// Reads the preview of a meeting.
import type { ConsentName, PermissionName } from '../protocol/messages';
import type { MeetingPreview as Sent, RegistrationNotice } from './generated';
import type { Received } from './responses';

/** The information about a meeting that is available before joining. */
export interface MeetingPreview {
  hasEnded: boolean;
  /** We have a user token or a cookie. */
  signedIn: boolean;
  /** We are signed in, or have a valid rejoin token. */
  isKnown: boolean;
  /** A host has blocked us, or the participant of our rejoin token. */
  isBlocked?: true;
  /** Our participant in the meeting, with their recording consent. With `keepsName`, a join ignores a new name. */
  participant:
    | {
        id: string;
        name: string;
        consent: ConsentName | undefined;
        keepsName?: true;
        wasRemoved?: true;
        /** Another client is in the call as this participant. A join replaces it. */
        isConnected?: true;
        /** This participant is connected, or their place is kept while they reconnect. */
        isInCall?: true;
        /** We can join beside that client, with `secondDevice`. */
        mayAddDevice?: true;
      }
    | undefined;
  /** The permissions that we would lack. With `see_attendees`, we would join a webinar as an attendee. */
  denied?: PermissionName[];
  /** The name of our account, if a join would use it in place of the one that we give. */
  accountName?: string;
  /** The name under which we have registered, if we have come with the personal link. */
  registeredName?: string;
  /** The short code to pass on. */
  code: string | undefined;
  /** We can't join without signing in. */
  needsAccount: boolean;
  /** Present if we can't join without registering. */
  registration?: RegistrationNotice;
  needsPassword: boolean;
  /** We are a host or co-host. */
  isHost: boolean;
  /** The meeting is end-to-end encrypted, so we need its key or passphrase. */
  e2ee: boolean;
  /** The meeting's name. This and the following fields are set only as far as we may know them. */
  name: string | undefined;
  /** The name of the meeting's creator. */
  host: string | undefined;
  isLive: boolean;
  /** The meeting has a running live stream. */
  isStreaming?: boolean;
  /** The planned start; for a series, that of the current or the next occurrence. */
  startTime: string | undefined;
  endTime: string | undefined;
  /** When the meeting or its latest occurrence ended. */
  lastEndedAt: string | undefined;
}

export function previewOf(data: Received<Sent>): MeetingPreview {
  const { id, name = '', consent, ...own } = data.participant ?? {};
  const participant =
    id === undefined
      ? undefined
      : {
          id,
          name,
          consent: consent ?? undefined,
          ...(own.keeps_name === true && { keepsName: own.keeps_name }),
          ...(own.was_removed === true && { wasRemoved: own.was_removed }),
          ...(own.is_connected === true && { isConnected: own.is_connected }),
          ...(own.is_in_call === true && { isInCall: true as const }),
          ...(own.may_add_device === true && { mayAddDevice: own.may_add_device }),
        };
  return {
    hasEnded: data.has_ended === true,
    signedIn: data.signed_in === true,
    isKnown: data.is_known !== false,
    ...(data.is_blocked === true && { isBlocked: data.is_blocked }),
    participant,
    ...(data.denied && { denied: data.denied.filter((name) => name !== undefined) }),
    ...(typeof data.account_name === 'string' && { accountName: data.account_name }),
    ...(typeof data.registered_name === 'string' && { registeredName: data.registered_name }),
    code: data.code,
    needsAccount: data.needs_account === true,
    ...(data.registration && { registration: data.registration as RegistrationNotice }),
    needsPassword: data.needs_password === true,
    isHost: data.is_host === true,
    e2ee: data.e2ee === true,
    name: data.meeting_name ?? undefined,
    host: data.host_name ?? undefined,
    isStreaming: data.streaming === true,
    isLive: data.is_live === true,
    startTime: data.start_time ?? undefined,
    endTime: data.end_time ?? undefined,
    lastEndedAt: data.last_ended_at ?? undefined,
  };
}
