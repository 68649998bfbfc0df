// The request with which a session joins.
import type { ClientInfo, IceServer, Request, ResumedSession } from '../protocol/messages';
import type { MeetingAccess } from '../rest/api';

export interface JoinParameters {
  meeting: string;
  /** The credentials, or a promise while they are being fetched. */
  access: MeetingAccess | Promise<MeetingAccess>;
  /** The ICE servers of the node, if it has sent them on this connection. */
  iceServers?: IceServer[];
  isBridge?: boolean;
  client: ClientInfo;
  /** The session to continue. */
  resume: (access: MeetingAccess) => ResumedSession | undefined;
  /** Whether a busy node may redirect us to another one. */
  redirect: boolean;
  rosterLimit: () => number | undefined;
  /** Whether the page joins again after a reload. */
  rejoins?: boolean | undefined;
}

export function joinRequest(
  { meeting, client, resume, redirect, rosterLimit, rejoins }: JoinParameters,
  access: MeetingAccess,
): Extract<Request, { type: 'join' }> {
  const [continued, limit] = [resume(access), rosterLimit()];
  return {
    type: 'join',
    meeting,
    token: access.accessToken,
    client,
    queue: true,
    ...(limit !== undefined && { roster_limit: limit }),
    ...(continued && { resume: continued }),
    ...(redirect && { redirect }),
    ...(rejoins && { rejoins }),
  };
}
