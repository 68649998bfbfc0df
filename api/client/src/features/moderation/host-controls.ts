// The moderation actions of hosts and co-hosts.
import type { PermissionName, SourceName } from '../../protocol/messages';
import type { Method } from '../../rest/api';
import type {
  ChatHistory,
  DialIn,
  InvitationLink,
  InviteeList,
  Meeting,
  MeetingTelephone,
  PrivateChat,
  RoleName,
} from '../../rest/generated';
import { lifecyclePath, type RehearsalOptions } from '../../rest/rehearsal';

type Rest = (method: Method, path: string, body?: object) => Promise<unknown>;

/**
 * Every method throws an `ApiError` if the server refuses. Participants are given by id; omitting them means everyone.
 */
export class HostControls {
  constructor(private readonly rest: Rest) {}

  /** Mutes participants, or everyone except us. With `screen`, their screen sharing ends. */
  async mute(participants?: string[], source: SourceName = 'microphone'): Promise<void> {
    await this.rest('POST', 'participants/mute', { participant_ids: participants, source });
  }

  /** Asks participants to unmute. They can then unmute even if the meeting forbids it for attendees. */
  async askToUnmute(participants?: string[], source: SourceName = 'microphone'): Promise<void> {
    await this.rest('POST', 'participants/ask-to-unmute', { participant_ids: participants, source });
  }

  /** Ends a webinar's backstage, and so lets the attendees in. Its drawings leave the slides, unless they are kept. */
  async goLive({ keepDrawings = false } = {}): Promise<void> {
    await this.rest('POST', keepDrawings ? 'go-live?keep_drawings=true' : 'go-live');
  }

  async lowerHand(participant: string): Promise<void> {
    await this.rest('DELETE', `participants/${encodeURIComponent(participant)}/hand`);
  }

  async lowerAllHands(): Promise<void> {
    await this.rest('DELETE', 'hands');
  }

  /** Puts a participant in the spotlight for everyone, or removes them from it. */
  async setSpotlight(participant: string, shown = true): Promise<void> {
    await this.rest(shown ? 'PUT' : 'DELETE', `participants/${encodeURIComponent(participant)}/spotlight`);
  }

  /** Allows or forbids a participant to write captions. Hosts and co-hosts always can. */
  async permitCaptions(participant: string, isPermitted: boolean): Promise<void> {
    await this.rest(isPermitted ? 'PUT' : 'DELETE', `participants/${encodeURIComponent(participant)}/captions`);
  }

  /** Our role beyond this occurrence, which differs from `me.role` for an acting host. Requires a user token. */
  async assignedRole(): Promise<RoleName> {
    return ((await this.rest('GET', 'invitees')) as InviteeList).role;
  }

  async setRole(participant: string, role: RoleName): Promise<void> {
    await this.rest('PATCH', `participants/${encodeURIComponent(participant)}/role`, { new_role: role });
  }

  async rename(participant: string, name: string): Promise<void> {
    await this.rest('PATCH', `participants/${encodeURIComponent(participant)}`, { name });
  }

  /** Removes a participant. With `block`, they can't join again until `unblock` is called. */
  async remove(participant: string, { block = false, reason = '' } = {}): Promise<void> {
    await this.rest('DELETE', 'participants', { participant_ids: [participant], block, reason });
  }

  async unblock(participant: string): Promise<void> {
    await this.rest('DELETE', `blocked/${encodeURIComponent(participant)}`);
  }

  /** Admits the given people from the waiting room, or everyone. */
  async admit(participants?: string[]): Promise<void> {
    if (participants === undefined) await this.rest('POST', 'waiting-room/admit-all');
    else await this.rest('POST', 'waiting-room/admit', { participant_ids: participants });
  }

  async deny(participants: string[]): Promise<void> {
    await this.rest('POST', 'waiting-room/deny', { participant_ids: participants });
  }

  /** Takes participants out of the call until a host admits them again. */
  async moveToWaitingRoom(participants: string[]): Promise<void> {
    await this.rest('POST', 'waiting-room/move', { participant_ids: participants });
  }

  /** Sets the message shown in the waiting room. An empty text removes it. */
  async writeToWaitingRoom(message: string): Promise<void> {
    if (message === '') await this.rest('DELETE', 'waiting-room/message');
    else await this.rest('PUT', 'waiting-room/message', { message });
  }

  /** Locks or unlocks the meeting. Only hosts and previous participants can join a locked meeting. */
  async lock(locked = true): Promise<void> {
    await this.rest('PATCH', '', { locked });
  }

  /** Sets whether uninvited people must wait until a host admits them. */
  async setWaitingRoom(enabled: boolean): Promise<void> {
    await this.rest('PATCH', '', { waiting_room_enabled: enabled, ...(!enabled && { require_host_approval: false }) });
  }

  /** Grants or revokes a permission for attendees. Hosts, co-hosts and presenters always have it. */
  async permit(permission: PermissionName, isPermitted: boolean): Promise<void> {
    await this.setPermissions({ [permission]: isPermitted });
  }

  /** Like `permit`, for several permissions at once. */
  async setPermissions(changes: Partial<Record<PermissionName, boolean>>): Promise<void> {
    await this.rest('PATCH', '', { attendee_permissions: changes });
  }

  /** Sets how many people can be in the meeting. Hosts can always join. Acting hosts can't change the limit. */
  async setLimit(participants: number): Promise<void> {
    await this.rest('PATCH', '', { max_participants: participants });
  }

  /** Invites an attendee of a webinar on stage. Nothing changes for the others until they call `Meeting.joinStage`. */
  async inviteToStage(participant: string): Promise<void> {
    await this.rest('PUT', `participants/${encodeURIComponent(participant)}/stage-invitation`);
  }

  /** Sends an attendee back to the audience, which turns off their devices, or withdraws their invitation. */
  async removeFromStage(participant: string): Promise<void> {
    await this.rest('DELETE', `participants/${encodeURIComponent(participant)}/stage`);
  }

  /** With `hosts`, the sender or the recipient of a private message must be a host or co-host. */
  async setPrivateChat(who: PrivateChat): Promise<void> {
    await this.rest('PATCH', '', { private_chat: who });
  }

  /** With `hidden`, only hosts and co-hosts get the chat from before they joined. */
  async setChatHistory(history: ChatHistory): Promise<void> {
    await this.rest('PATCH', '', { chat_history: history });
  }

  /** The link that lets people in without the meeting's password. */
  async invitationLink(): Promise<InvitationLink> {
    return (await this.rest('GET', 'invitation-link')) as InvitationLink;
  }

  /** Revokes that link, and returns the one that replaces it. */
  async revokeInvitationLink(): Promise<InvitationLink> {
    return (await this.rest('DELETE', 'invitation-link')) as InvitationLink;
  }

  /** Sets whether people can join by telephone. Returns the numbers and the code, if they now can. */
  async setTelephone(enabled: boolean): Promise<DialIn | undefined> {
    return ((await this.rest('PATCH', '', { telephone_enabled: enabled })) as Meeting).telephone ?? undefined;
  }

  /** Replaces the telephone code. Those who have called with the old one stay. */
  async replaceTelephoneCode(): Promise<DialIn | undefined> {
    return ((await this.rest('POST', 'telephone/code')) as MeetingTelephone).telephone ?? undefined;
  }

  /** Ends the meeting for everyone. */
  async endMeeting(options?: RehearsalOptions): Promise<void> {
    await this.rest('POST', lifecyclePath('end', options));
  }
}
