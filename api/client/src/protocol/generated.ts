// Generated from api/protocol by api/tests/client_types.rs. Do not edit.

/** A breakout room. */
export interface BreakoutRoomInfo {
  /** The id of the room. */
  id: string;
  /** The name of the room. */
  name: string;
}

/** The breakout rooms of a meeting. Each participant's current room is in their `breakout_room`. */
export interface BreakoutRooms {
  /** Participants who join while the rooms are open are assigned to the room with the fewest people. */
  assign_latecomers?: boolean;
  /** When the open rooms close, as an RFC 3339 time in UTC. Absent if a host will close them. */
  closes_at?: string;
  /** Whether the breakout rooms are open. */
  open?: boolean;
  /** If true, participants can enter any room. Otherwise, they can enter only their `assigned_room`. */
  participants_choose?: boolean;
  /** Participants can return to the main room while the breakout rooms are still open. */
  participants_may_return?: boolean;
  /** The rooms, in the order in which to show them. */
  rooms: BreakoutRoomInfo[];
}

/** One line of captions. */
export interface CaptionInfo {
  /** When the last word ended, as an RFC 3339 time in UTC. */
  end: string;
  /** The id of the line. Absent for interim lines. */
  id?: string;
  /** If true, the text is provisional. The speaker's next line replaces it, or removes it if that line is empty. */
  interim?: boolean;
  /** The language, as a tag such as `en` (RFC 5646). Absent if it is not known. */
  language?: string;
  /** The speaker's name; empty if it is not known. */
  name: string;
  /** The speaker's participant id. Absent if it is not known. */
  participant?: string;
  /** The speaker typed the line instead of speaking. Clients in the room also get it as `real_time_text`. */
  real_time_text?: boolean;
  /** The source of the caption. */
  source: CaptionSourceName;
  /** When the first word began, as an RFC 3339 time in UTC. */
  start: string;
  /** The text. */
  text: string;
  /** The speaker is a guest. */
  unverified?: boolean;
}

/** The source of a caption. */
export type CaptionSourceName =
  | 'speech'
  | 'person'
  | 'program';

/** A chat message. */
export interface ChatMessage {
  /** Who deleted the message. Absent if it was not deleted. */
  deleted_by?: DeletedBy;
  /** When the text was last edited. Absent if it was never edited. */
  edited_at?: string;
  /** The files attached to the message. */
  files?: FileInfo[];
  /** The id of the message. */
  id: string;
  /** The participant ids of the mentioned people. The value `everyone` mentions all participants. */
  mentions?: string[];
  /** The text. Empty if the message was deleted. */
  message: string;
  /** The sender's participant id. */
  participant_id: string;
  /** The sender's name when the message was sent. */
  participant_name: string;
  /** The id of the message that this one replies to. */
  reply_to?: string;
  /** The revision of the directory after this change. */
  revision?: number;
  /** The position in the chat: later messages have higher numbers. */
  sequence?: number;
  /** When the message was sent, as an RFC 3339 time in UTC. */
  timestamp: string;
  /** The participant id of the only recipient. Absent if the message is for everyone. */
  to?: string;
  /** A host has sent the message to all breakout rooms as well. Show it even if the chat is closed. */
  to_all_rooms?: boolean;
  /** The sender is a guest. */
  unverified?: boolean;
}

/** Information about the client software. */
export interface ClientInfo {
  /** The name of the software, such as `plenary-web`. */
  name?: string;
  /** The version of the software. */
  version?: string;
}

/** Why the node closes a connection. */
export interface Close {
  /** The reason: `left`, `meeting_ended`, `session_replaced`, `session_continued`, `removed`, `media_failed`, `too_slow`, `shutting_down` or an error code. */
  code: string;
  /** A human-readable explanation. */
  message: string;
  /** Whether the client can try to join again. */
  rejoin: boolean;
}

/** The new state of a participant's connection. */
export interface ConnectionChange {
  /** The round-trip time is long enough to disturb a conversation. */
  delay: boolean;
  /** Packets to the participant are lost, or their bandwidth is too low for video. */
  downlink: boolean;
  /** The participant id. */
  participant: string;
  /** Packets from the participant are lost, so others may hear and see them badly. */
  uplink: boolean;
}

/** The recording consent of the participants. Participants in neither list have not answered and are not recorded. */
export interface ConsentList {
  /** The ids of the participants who have agreed. */
  agreed: string[];
  /** The ids of the participants who have declined. */
  declined: string[];
  /** If true, more answers exist than are listed here: see `GET /api/meeting/:id/recordings/consents`. */
  more?: boolean;
}

/** A participant's answer to the request for recording consent. */
export type ConsentName =
  | 'agreed'
  | 'declined';

/** A message between applications. */
export interface DataMessage {
  /** The sequence number of the sender's broadcasts, starting at 1 after each `join`. A gap means that messages were dropped. Absent in private messages. */
  number?: number;
  /** The sender's participant id. */
  participant: string;
  /** The content. */
  payload?: unknown;
  /** The topic, chosen by the application. */
  topic: string;
}

/** Who deleted a chat message. */
export type DeletedBy =
  | 'sender'
  | 'host';

/** Changes to a whiteboard. */
export interface Drawing {
  /** Lets a client verify that its elements match the node's. It is the sum, modulo 2^32, of the hashes of all elements that are not deleted. Each hash is the 32-bit FNV-1a of the UTF-8 text `id version versionNonce`. */
  checksum?: number;
  /** The latest versions of new and changed elements, in Excalidraw's format. A deleted element has only `id`, `version`, `versionNonce` and `isDeleted`. A client that has a newer version of an element keeps it. */
  elements: object[];
  /** If true, more elements follow immediately in another notification. */
  more?: boolean;
  /** If true, discard all previously received elements of this whiteboard. */
  reset?: boolean;
  /** The hashes in `known` that the node does not have. Sent instead of `reset` in the first notification after `open_whiteboard` with `known`; the client keeps its elements. If the node has newer versions of these elements, it sends them next. The client must resend the remaining ones with `draw`. */
  unknown?: number[];
  /** The id of the whiteboard. */
  whiteboard: string;
}

/** Stable error codes. */
export type ErrorCode =
  | 'MALFORMED_MESSAGE'
  | 'UNSUPPORTED_VERSION'
  | 'UNKNOWN_TYPE'
  | 'MESSAGE_TOO_LARGE'
  | 'NOT_JOINED'
  | 'ALREADY_JOINED'
  | 'INVALID_TOKEN'
  | 'TOKEN_EXPIRED'
  | 'TOKEN_MEETING_MISMATCH'
  | 'MEETING_NOT_FOUND'
  | 'MEETING_ENDED'
  | 'MEETING_NOT_LIVE'
  | 'MEETING_FULL'
  | 'PARTICIPANT_NOT_FOUND'
  | 'SESSION_REPLACED'
  | 'MALFORMED_SDP'
  | 'MALFORMED_CANDIDATE'
  | 'INVALID_FIELD'
  | 'ACCESS_DENIED'
  | 'E2EE_REQUIRED'
  | 'NO_QUORUM'
  | 'INSUFFICIENT_STORAGE'
  | 'QUOTA_REACHED'
  | 'MEMORY_LOW'
  | 'WHITEBOARD_NOT_FOUND'
  | 'WHITEBOARD_FULL'
  | 'NOTES_NOT_FOUND'
  | 'NOTES_FULL'
  | 'NOTES_BEHIND'
  | 'RATE_LIMIT_EXCEEDED'
  | 'NODE_FULL'
  | 'INTERNAL';

/** A meeting feature that can be turned off with `features` in the REST API. */
export type FeatureName =
  | 'audio'
  | 'video'
  | 'screen_sharing'
  | 'chat'
  | 'hand_raise'
  | 'whiteboard'
  | 'questions'
  | 'recording';

/** An invalid field. */
export interface FieldError {
  /** A stable code for programs. */
  code: string;
  /** What is wrong and how to fix it. */
  message: string;
  /** The path of the field, with dots between its parts. */
  path: string;
}

/** A file in the chat. `GET /api/meeting/:id/files/:file_id` returns its content. */
export interface FileInfo {
  /** The id of the file. */
  id: string;
  /** The file's media type as declared by the sender, such as `image/png`. */
  media_type: string;
  /** The file name. It can contain any characters, so display it as plain text. */
  name: string;
  /** The file size in bytes. */
  size: number;
}

/** An ICE server, as `RTCIceServer` of the WebRTC specification. */
export interface IceServer {
  /** The password for TURN. */
  credential?: string;
  /** STUN and TURN URLs. */
  urls: string[];
  /** The user name for TURN. */
  username?: string;
}

/** The tracks that a client subscribes to. */
export interface Interest {
  /** Whether to receive audio. The node selects the loudest speakers. */
  audio?: boolean;
  /** The video tracks. */
  video: VideoInterest;
}

/** The data of a new session. */
export interface Joined {
  /** The client may offer its screen in a second codec: see `tracks` of `offer`. */
  alternatives?: boolean;
  /** The ICE servers for the `RTCPeerConnection`. */
  ice_servers: IceServer[];
  /** The largest video that the client should send: the length of the picture's shorter side in pixels, such as 1080. The node forwards a larger layer only if it is the smallest one of its track. Absent if there is no limit. */
  max_video_height?: number;
  /** The meeting. */
  meeting: MeetingInfo;
  /** The node that serves the session, for troubleshooting. */
  node: number;
  /** The client's own participant id. */
  participant: string;
  /** The number of slots for the first offer. */
  pool: PoolSize;
  /** The data needed to resume this session on another node. */
  resume?: Resumption;
  /** The directory revision that `roster` reflects. `roster` pushes have later revisions. */
  revision: number;
  /** All connected participants, including the client, as of `revision`. */
  roster: Member[];
  /** The id of this session. */
  session: string;
  /** The node's current time, as an RFC 3339 time in UTC. Use it as the reference for other times, such as the closing time of breakout rooms, because the client's clock can be wrong. */
  time?: string;
  /** The number of participants in the client's room, if `limit_roster` leaves out anyone in the meeting. */
  total?: number;
}

/** A key message. Nodes forward it without interpreting it. */
export interface KeyMessage {
  /** The content: at most 1,024 bytes. */
  data: string;
  /** The participant id of the only recipient. Without it, the message goes to everyone else in the sender's room. */
  to?: string;
}

/** The speech recognition settings of a meeting. */
export interface LiveCaptionsInfo {
  /** The spoken language, as a tag such as `en` (RFC 5646). Absent if it is detected automatically. */
  language?: string;
}

/** The meeting. */
export interface MeetingInfo {
  /** Present, and `true`, if the meeting is end-to-end encrypted. */
  e2ee?: boolean;
  /** The id of the meeting. */
  id: string;
  /** The title of the meeting. */
  name: string;
}

/** The meeting settings that affect all participants. */
export interface MeetingSettings {
  /** The meeting has not gone live yet: attendees wait, and nothing can be recorded or streamed. */
  backstage?: boolean;
  /** Only hosts and co-hosts get the chat from before they joined: see `chat_history` in the REST API. */
  chat_history_hidden?: boolean;
  /** The permissions that are denied to attendees. Hosts, co-hosts and presenters still have them. */
  denied: PermissionName[];
  /** The features that are turned off for everyone. */
  disabled: FeatureName[];
  /** People without an invitation need the password, or the hosts' invitation link. */
  has_password?: boolean;
  /** The permissions that attendees have in a breakout room even if they are `denied`. They can always unmute there. */
  in_breakout_rooms?: PermissionName[];
  /** Present while automatic captions are on: see `captions`. Participants can write captions even while they are off. */
  live_captions?: LiveCaptionsInfo;
  /** Only hosts, co-hosts and people who have already been in the meeting can join. */
  locked: boolean;
  /** The participant limit. Only hosts and co-hosts receive this. */
  max_participants?: number;
  /** Present if the tenant has a policy. */
  policy?: PolicyInfo;
  /** Presenters can answer questions. */
  presenters_answer?: boolean;
  /** The sender or the recipient of a private message must be a host or co-host: see `private_chat` in the REST API. */
  private_chat_limited?: boolean;
  /** New questions are `pending` until a host or co-host approves them. */
  review_questions?: boolean;
  /** The waiting room is on: see `waiting_room_enabled` and `require_host_approval` in the REST API. */
  waiting_room: boolean;
}

/** The state of a meeting. */
export type MeetingState =
  | 'scheduled'
  | 'live'
  | 'paused'
  | 'ended';

/** A participant in the roster. */
export interface Member {
  /** The participant stands in for a host who is away, with the rights of a co-host. They become host if no host returns within 10 minutes. */
  acting_host?: boolean;
  /** When the participant asked a host for help in their breakout room, as an RFC 3339 time in UTC. Absent if there is no open request. */
  asked_for_help_at?: string;
  /** The id of the breakout room that the participant goes to when the rooms open. Absent if there is none. */
  assigned_room?: string;
  /** Values that applications have attached to the participant, by name. Absent if there are none. */
  attributes?: Record<string, string>;
  /** The id of the breakout room that the participant is in. Absent in the main room. Clients receive audio, video, messages and reactions only from participants in the same room. */
  breakout_room?: string;
  /** The participant has no account. They can be made co-host, but not host, and get a new id when they join again. */
  guest?: boolean;
  /** When the participant raised their hand, as an RFC 3339 time in UTC. Absent while it is not raised. Sort by this time, and then by `id`, to get the order in which hands were raised. */
  hand_raised_at?: string;
  /** The participant id. */
  id: string;
  /** A host has allowed this participant to write captions. Hosts and co-hosts can always write them. */
  may_caption?: boolean;
  /** A host has allowed this participant to unmute, even though `settings` forbids attendees to do so. */
  may_unmute?: boolean;
  /** A host has allowed this participant to turn on their camera, even though `settings` forbids attendees to do so. */
  may_use_camera?: boolean;
  /** The display name. */
  name: string;
  /** The participant has lost the connection and may return. */
  reconnecting?: boolean;
  /** `host`, `co_host`, `presenter` or `attendee`. */
  role: string;
  /** When the participant was spotlighted, as an RFC 3339 time in UTC. Absent if they are not. Sort by this time and then by `id`, so that all clients show the same order. */
  spotlighted_at?: string;
  /** Present while an attendee is invited on stage, or has accepted. */
  stage?: StageName;
  /** The participant has joined by telephone. They have only audio, and `name` is a masked number until a host changes it. */
  telephone?: boolean;
  /** The published tracks. */
  tracks: TrackInfo[];
  /** Show the participant as a guest: neither the organisation nor an application vouches for their name. Unlike `guest`, this includes users with a guest token, and excludes the WHIP and WHEP clients of other users. */
  unverified?: boolean;
}

/** An emoji reaction to a chat message. */
export interface MessageReaction {
  /** The number of people who reacted with this emoji. */
  count: number;
  /** The emoji. */
  reaction: string;
}

/** Why a client has to continue its session on another node. */
export type MoveReason =
  | 'draining'
  | 'node_down'
  | 'overloaded';

/** A change to shared notes. */
export interface NotesEdit {
  /** Also take what other people have inserted and the node lacks. It then counts as the sender's. This is the way out of `NOTES_BEHIND` when their unsaved text was lost with a node. */
  fill_gaps?: boolean;
  /** The id of the notes, from `notes_update`. */
  notes: string;
  /** A number that the client raises with each edit. `saved` in `notes_update` refers to it. */
  sequence: number;
  /** A Yjs update in encoding 1, as base64, of at most 128 KiB. It changes the `Y.Text` called `notes`. What the node already has is skipped, and so is what other people have inserted. */
  update: string;
}

/** The shared notes of one room and one occurrence. */
export interface NotesInfo {
  /** When the notes were first opened, as an RFC 3339 time in UTC. */
  created_at: string;
  /** The id of the notes. */
  id: string;
  /** The id of the breakout room. Absent for the main room. */
  room?: string;
  /** The name of the breakout room. */
  room_name?: string;
  /** The notes are on the stage of their room. */
  shown?: boolean;
}

/** What a client needs to edit shared notes. */
export interface NotesSynced {
  /** The first of the participant's 1,048,576 Yjs client ids. Give each new `Y.Doc` a random one of them. */
  first_client_id: number;
  /** The node's Yjs state vector, as base64. */
  state_vector: string;
}

/** News about the shared notes that a client has open. */
export interface NotesUpdate {
  /** How often somebody's text was erased. When this rises, clear the undo history, which can hold that text. */
  erasures?: number;
  /** The id of the notes. */
  notes: string;
  /** The edits since `open_notes` up to this `sequence` survive the loss of any node, unless they were refused. */
  saved?: number;
  /** Present once after each `open_notes`, when the client has received the whole document. */
  synced?: NotesSynced;
  /** A Yjs update in encoding 1, as base64. It can repeat what the client has. */
  update?: string;
}

/** The source that a sending m-line carries. */
export interface OfferedTrack {
  /** The mid of the m-line. */
  mid: string;
  /** The source. */
  source: SourceName;
}

/** A video track that is paused. */
export interface PausedPicture {
  /** The publisher's participant id. */
  participant: string;
  /** The source of the track. */
  source: SourceName;
}

/** A permission that hosts can withhold from attendees. */
export type PermissionName =
  | 'share_screen'
  | 'chat'
  | 'unmute'
  | 'rename'
  | 'react'
  | 'share_files'
  | 'draw'
  | 'camera'
  | 'join_unmuted'
  | 'see_attendees'
  | 'ask'
  | 'ask_anonymously'
  | 'edit_notes';

/** What the tenant's policy means for this participant: see `policy` in `GET /api/me`. */
export interface PolicyInfo {
  /** People without an account can't be made host or co-host. */
  guests_cannot_host?: boolean;
  /** The settings that hosts can't loosen, such as `private_chat`. */
  locked: string[];
  /** The highest participant limit that hosts can set. Absent if the policy does not lock it. */
  max_participants?: number;
  /** The participant's rights, such as `record`. Their role in the meeting must allow an action too. */
  rights: string[];
}

/** A poll, limited to the fields that the recipient may see. */
export interface PollInfo {
  /** If true, nobody can see individual votes. Otherwise, hosts can see them. */
  anonymous: boolean;
  /** The positions of the options that the recipient chose. Absent for anonymous polls, whose votes nobody can read. */
  choices?: number[];
  /** The poll belongs to an earlier occurrence of the meeting, and can't be opened again. */
  earlier?: boolean;
  /** The id of the poll. */
  id: string;
  /** The voting method. */
  kind: PollKindName;
  /** When the poll was first opened, as an RFC 3339 time in UTC. Absent for drafts. */
  opened_at?: string;
  /** The options. Votes refer to them by their zero-based index in this list. */
  options: PollOptionInfo[];
  /** The start of the occurrence for which the poll was prepared, as an RFC 3339 time in UTC. */
  planned_for?: string;
  /** The question. */
  question: string;
  /** The results. Absent if the recipient can't see them at present. */
  results?: PollResults;
  /** Who sees the results. */
  results_for: ResultsForName;
  /** The status of the poll, which determines whether people can vote. */
  status: PollState;
  /** Whether the recipient has voted. */
  voted?: boolean;
}

/** The voting method. */
export type PollKindName =
  | 'single'
  | 'multiple'
  | 'ranking';

/** New and changed polls. The node sends all polls after `joined`, and when the participant's role changes. */
export interface PollList {
  /** If true, more polls exist, for example from earlier occurrences: see `GET /api/meeting/:id/polls`. */
  more?: boolean;
  /** New and changed polls, oldest first. Hosts also receive drafts. */
  polls?: PollInfo[];
  /** The ids of polls that no longer exist. */
  removed?: string[];
  /** If true, `polls` replaces all polls that the client knows. */
  reset?: boolean;
  /** New results by poll id. Everything else about these polls is unchanged. */
  results?: Record<string, PollResults>;
}

/** An option of a poll. */
export interface PollOptionInfo {
  /** This option is a correct answer. While a quiz is open, only hosts receive this field. */
  correct?: boolean;
  /** The text. */
  text: string;
}

/** The results of a poll. */
export interface PollResults {
  /** How many people gave the right answer to a quiz. */
  correct?: number;
  /** The number of people who voted. */
  voters: number;
  /** The votes for each option, in the order of the options. In a ranking with n options, first place scores n and last place scores 1. Empty while an anonymous poll has fewer than three voters, since the totals would reveal their votes. */
  votes: number[];
}

/** The status of the poll, which determines whether people can vote. */
export type PollState =
  | 'draft'
  | 'open'
  | 'closed';

/** The number of slots that the client needs. */
export interface Pool {
  /** The number of slots needed, which is never less than in the last offer. */
  size: PoolSize;
}

/** The number of audio slots and video slots. */
export interface PoolSize {
  /** Audio slots. */
  audio: number;
  /** Video slots. */
  video: number;
}

/** The request was not carried out. */
export interface ProtocolError {
  /** A stable code for programs. */
  code: ErrorCode;
  /** The invalid fields. */
  errors?: FieldError[];
  /** An explanation for developers: the cause and how to fix it. */
  message: string;
  /** Retry after this many milliseconds. Absent if a retry does not help. */
  retry_after_ms?: number;
  /** Another node that can accept the session: send the same `join` there. Present only with `NODE_FULL`. */
  to?: StandbyNode;
}

/** A notification from a node. */
export type Push =
  | { changes: RosterChange[]; reset?: boolean; revision: number; total?: number; type: 'roster' }
  | { ahead: number; type: 'queued' }
  | { busy: boolean; type: 'busy' }
  | { slots: SlotAnnouncement[]; type: 'slots' }
  | { mids: string[]; type: 'switching' }
  | { bitrates?: number[]; mids?: string[]; rids: string[]; source: SourceName; type: 'layers' }
  | { pictures: PausedPicture[]; type: 'paused' }
  | { tracks: UnsupportedTrack[]; type: 'unsupported' }
  | (Pool & { type: 'pool' })
  | { speakers: string[]; type: 'speakers' }
  | { type: 'media_connected' }
  | { type: 'media_silent' }
  | { changes: ConnectionChange[]; type: 'connection_quality' }
  | { size: number; type: 'audience' }
  | (Waiting & { type: 'waiting' })
  | { message?: WaitingRoomMessage; more?: number; people: WaitingPerson[]; type: 'waiting_room' }
  | { people: WaitingPerson[]; type: 'blocked' }
  | { max_participants: number; type: 'meeting_full' }
  | (MeetingSettings & { type: 'settings' })
  | { muted: boolean; source: SourceName; type: 'mute' }
  | { source: SourceName; type: 'mute_all' }
  | { access_token: string; type: 'token' }
  | (Resumption & { type: 'standbys' })
  | { reason: MoveReason; to?: StandbyNode; type: 'move' }
  | { ice_servers: IceServer[]; type: 'ice_servers' }
  | { names: string[]; type: 'invited' }
  | (ChatMessage & { type: 'message' })
  | (ChatMessage & { type: 'message_changed' })
  | { id: string; reactions: MessageReaction[]; revision: number; type: 'message_reactions' }
  | { active: boolean; participant: string; private?: boolean; type: 'typing' }
  | (PollList & { type: 'polls' })
  | (QuestionList & { type: 'questions' })
  | (BreakoutRooms & { type: 'breakout_rooms' })
  | (DataMessage & { type: 'data' })
  | { data: string; from: string; type: 'e2ee' }
  | { type: 'whiteboards'; whiteboards: WhiteboardInfo[] }
  | (Drawing & { type: 'drawing' })
  | { notes?: NotesInfo; type: 'notes' }
  | (NotesUpdate & { type: 'notes_update' })
  | (RecordingList & { type: 'recordings' })
  | (ConsentList & { type: 'consents' })
  | (StreamNotice & { type: 'stream' })
  | { captions: CaptionInfo[]; type: 'captions' }
  | { type: 'captions_changed' }
  | (RealTimeTextInfo & { type: 'real_time_text' })
  | { reactions: ReactionCount[]; type: 'reactions' }
  | { state: MeetingState; type: 'meeting' }
  | (Close & { type: 'closed' });

/** A question to the hosts. */
export interface QuestionInfo {
  /** The answer in writing, if there is one. */
  answer?: string;
  /** The name of the host who wrote the answer. */
  answered_by?: string;
  /** When the question was asked, as an RFC 3339 time in UTC. */
  asked_at: string;
  /** The question was asked in an earlier occurrence of the meeting. */
  earlier?: boolean;
  /** The id of the question. */
  id: string;
  /** The name of the person who asked. Absent for anonymous questions. */
  name?: string;
  /** Whether the recipient asked this question. Never set for anonymous questions. */
  own?: boolean;
  /** Whether the question is answered. */
  status: QuestionState;
  /** The question. */
  text: string;
  /** The person who asked is a guest. Never set for anonymous questions. */
  unverified?: boolean;
  /** Whether the recipient has voted for the question. */
  voted?: boolean;
  /** How many people have voted for the question. */
  votes: number;
}

/** New and changed questions. The node sends all questions after `joined`, and when the participant's role changes. */
export interface QuestionList {
  /** If true, more questions exist than are listed here: see `GET /api/meeting/:id/questions`. */
  more?: boolean;
  /** New and changed questions, oldest first. Hosts also receive dismissed ones. */
  questions?: QuestionInfo[];
  /** The ids of questions that are no longer visible to the recipient. */
  removed?: string[];
  /** If true, `questions` replaces all questions that the client knows. */
  reset?: boolean;
  /** Updated vote counts by question id. Everything else about these questions is unchanged. */
  votes?: Record<string, number>;
}

/** Whether a question is answered. */
export type QuestionState =
  | 'open'
  | 'answered'
  | 'dismissed'
  | 'pending';

/** A reaction, and how many people sent it. */
export interface ReactionCount {
  /** The number of people who sent it. */
  count: number;
  /** The sender's participant id. Absent for viewers, and if many people react at the same time. */
  participant?: string;
  /** An emoji. */
  reaction: string;
}

/** The current state of a line that another participant types. */
export interface RealTimeTextInfo {
  /** The line is complete. Ignore any later notification about it. */
  finished?: boolean;
  /** Identifies the line among those of its typist. */
  line: number;
  /** The typist's name. */
  name: string;
  /** The typist's participant id. */
  participant: string;
  /** The whole line so far. Empty if it was erased. */
  text: string;
  /** The typist is a guest. */
  unverified?: boolean;
}

/** The current state of a line that the client types. */
export interface RealTimeTextUpdate {
  /** The id of the breakout room for which the line is meant; absent for the main room. If the participant is in another room by now, the line is refused. */
  breakout_room?: string;
  /** The line is complete, and no longer changes. */
  finished?: boolean;
  /** A random number that identifies the line. */
  line: number;
  /** The finished line was sent before. It is forwarded again for those who have missed it, but not stored again. */
  repeated?: boolean;
  /** The whole line so far: at most 500 characters, or 3,000 bytes of ciphertext. Empty if it was erased. */
  text: string;
}

/** A recording. `GET /api/meeting/:id/recordings/:recording_id` returns its contents. */
export interface RecordingInfo {
  /** When the recording ended, as an RFC 3339 time in UTC. Absent while it is running. */
  ended_at?: string;
  /** The id of the recording. */
  id: string;
  /** A current problem, such as a full disk. Only hosts and co-hosts receive this. */
  problem?: string;
  /** The id of the breakout room that is recorded. Absent for the main room. */
  room?: string;
  /** When the recording started, as an RFC 3339 time in UTC. */
  started_at: string;
  /** The participant id of the host who started the recording. Absent if it started automatically with the meeting, or was started by an application. */
  started_by?: string;
  /** The status. */
  status: RecordingState;
}

/** The recordings that concern a participant, and the participant's recording consent. */
export interface RecordingList {
  /** The participant's recording consent. Absent if they have not answered. */
  consent?: ConsentName;
  /** If true, ask the participant whether they agree to be recorded, and send the answer with `POST /api/meeting/:id/recordings/consent`. They stay in the meeting either way, and are not recorded until they agree. */
  consent_needed?: boolean;
  /** The recordings of this occurrence of the meeting, oldest first. Participants receive the recordings of their current room and any that they can play; hosts and co-hosts receive all. While a recording is `active`, clients must show an indicator to everyone in its room. */
  recordings: RecordingInfo[];
}

/** The status of a recording. */
export type RecordingState =
  | 'active'
  | 'paused'
  | 'processing'
  | 'ready'
  | 'failed';

/** The reply to a request. */
export type Reply =
  | { type: 'ok' }
  | (Joined & { type: 'joined' })
  | { other_zones: StandbyNode[]; to?: StandbyNode; type: 'prepared' }
  | { entry?: number; node: number; type: 'standing_by' }
  | { sdp: string; type: 'answer' }
  | { body: unknown; retry_after_ms?: number; status: number; type: 'response' }
  | (ProtocolError & { type: 'error' });

/** A request of a client. */
export type Request =
  | { client?: ClientInfo; e2ee?: boolean; meeting?: string; queue?: boolean; redirect?: boolean; rejoins?: boolean; resume?: ResumedSession; roster_limit?: number; token?: string; type: 'join' }
  | { limit?: number; search?: string; type: 'limit_roster' }
  | { meeting: string; type: 'prepare' }
  | { ticket: string; type: 'stand_by' }
  | { alternatives?: boolean; bundled_audio?: boolean; sdp: string; slots: string[]; tracks: OfferedTrack[]; type: 'offer' }
  | { candidate?: string; type: 'candidate' }
  | { tracks: TrackInfo[]; type: 'publish' }
  | (Interest & { type: 'interest' })
  | { mid: string; type: 'keyframe' }
  | { raised: boolean; type: 'hand' }
  | { attributes: Record<string, string | null>; type: 'attributes' }
  | { reaction: string; type: 'react' }
  | { body?: unknown; idempotency_key?: string; method?: string; path?: string; type: 'rest' }
  | { active?: boolean; to?: string; type: 'typing' }
  | (RealTimeTextUpdate & { type: 'real_time_text' })
  | { payload?: unknown; to?: string; topic: string; type: 'data' }
  | { messages: KeyMessage[]; type: 'e2ee' }
  | { known?: number[]; type: 'open_whiteboard'; whiteboard: string }
  | { type: 'close_whiteboard'; whiteboard: string }
  | { elements: object[]; type: 'draw'; whiteboard: string }
  | { type: 'open_notes' }
  | { type: 'close_notes' }
  | (NotesEdit & { type: 'edit_notes' })
  | { page: number; type: 'turn_slide'; whiteboard: string }
  | { type: 'leave' }
  | { type: 'ping' };

/** Who can see the results of a poll. Hosts can always see them. */
export type ResultsForName =
  | 'everyone'
  | 'everyone_afterwards'
  | 'hosts';

/** The session that a client continues. */
export interface ResumedSession {
  /** The id of the session, from its `joined`. */
  session: string;
  /** The tracks that the client publishes. They replace those of the old session. */
  tracks?: TrackInfo[];
}

/** The data that a client needs to resume its session on another node if its current connection fails. */
export interface Resumption {
  /** The first standby, if the other clients of the meeting go there too. Unlike in `standbys`, its URL may lead through another node. */
  preferred?: StandbyNode;
  /** The session's own node, if another node forwards this connection. If the connection fails while media still arrives, resume the session there. */
  serving?: StandbyNode;
  /** The fallback nodes, in order of preference. Empty if the cluster has no other node. */
  standbys: StandbyNode[];
  /** Identifies the client to any node. Send it as `ticket` in `stand_by`, and as `token` in a `join` with `resume`. It is valid for ten minutes; the `standbys` notification delivers a new ticket every few minutes. */
  ticket: string;
}

/** A change to the roster. */
export type RosterChange =
  | { change: 'set'; member: Member }
  | { change: 'left'; id: string };

/** A page of a deck. Its image is at `GET /api/meeting/:id/whiteboards/:whiteboard_id/slides/:page`. */
export interface SlideInfo {
  /** The height in whiteboard units. */
  height: number;
  /** The number of the page, counted from 1. */
  page: number;
  /** The text on the page, for screen readers. */
  text: string;
  /** The width in whiteboard units. */
  width: number;
}

/** A deck of slides. The top of page n is at y = (n - 1) * 4000 on the whiteboard. */
export interface SlidesInfo {
  /** The current page, while the deck is shown. Absent for those who may not read that page. */
  current?: SlideInfo;
  /** With `current`: the AES-256-GCM key, in hexadecimal, of that page's image from `GET …/slides/:page/sealed`. */
  key?: string;
  /** The number of pages in the document; 0 until the first is added. */
  pages: number;
  /** The id of the participant who last showed the deck or turned a page. */
  presenter?: string;
  /** The number of pages that have been added. */
  ready: number;
  /** The deck is a breakout room's worksheet: a copy of the slide that the main room showed when the rooms opened. */
  worksheet?: boolean;
}

/** The track that a slot shows. */
export interface SlotAnnouncement {
  /** A counter that increases with every announcement for this slot. */
  generation: number;
  /** The mid of the slot. */
  mid: string;
  /** The publisher's participant id. Absent if the slot is empty. */
  participant?: string;
  /** The RTP timestamp of the first packet of this track in the slot. Change the name on the video when a frame with this or a later timestamp (modulo 2^32) is displayed. Absent if the slot is empty. */
  rtp_timestamp?: number;
  /** The source of the track. Absent if the slot is empty. */
  source?: SourceName;
}

/** The source of a track. */
export type SourceName =
  | 'microphone'
  | 'camera'
  | 'screen'
  | 'screen_audio';

/** How far an attendee has come on the way to the stage. */
export type StageName =
  | 'invited'
  | 'accepted';

/** A node that a client can move to. */
export interface StandbyNode {
  /** The node's id. */
  node: number;
  /** The URL of this specific node; append `/ws` for its WebSocket. Absent if the node is reachable only through the cluster's URL. A page that was loaded over HTTPS can't use an `http:` URL. */
  url?: string;
}

/** A running stream. */
export interface StreamInfo {
  /** The id of the stream. */
  id: string;
  /** The id of the node that encodes it. Only hosts and co-hosts see this. */
  node?: number;
  /** Why the encoder has failed. Only hosts and co-hosts see this. */
  problem?: string;
  /** When it started, as an RFC 3339 time in UTC. */
  started_at: string;
  /** The state of its encoder. */
  status: StreamState;
  /** The RTMP targets. Empty except for hosts and co-hosts. */
  targets: StreamTargetInfo[];
}

/** A meeting's stream, and the participant's consent to it. */
export interface StreamNotice {
  /** Whether the participant has agreed to be streamed; `null` until they answer. */
  consent?: boolean;
  /** Whether the client should ask the participant for consent. */
  consent_needed: boolean;
  /** The ids of up to 1,000 participants who have agreed. Empty except for hosts and co-hosts. */
  consenting: string[];
  /** The running stream, if there is one. */
  stream?: StreamInfo;
}

/** The state of a stream. */
export type StreamState =
  | 'starting'
  | 'live'
  | 'interrupted';

/** An RTMP server that receives a stream. */
export interface StreamTargetInfo {
  /** The id of the target within its stream. */
  id: number;
  /** Why the target has failed. */
  problem?: string;
  /** The scheme, host and port. The rest of the URL may be secret, and is never shown. */
  server: string;
  /** The state of the connection. */
  status: StreamTargetState;
}

/** The state of the connection to a target. */
export type StreamTargetState =
  | 'connecting'
  | 'live'
  | 'failed';

/** A published track. */
export interface TrackInfo {
  /** The track is published, but muted. */
  muted?: boolean;
  /** The source of the track. */
  source: SourceName;
}

/** A track that the client can't decode. */
export interface UnsupportedTrack {
  /** The SDP name of the track's codec, such as `H265`. */
  codec: string;
  /** The publisher's participant id. */
  participant: string;
  /** The source of the track. */
  source: SourceName;
}

/** How the video tracks are selected. */
export type VideoInterest =
  | { max: number; mode: 'speakers' }
  | { mode: 'tracks'; tracks: WantedTrack[] };

/** The status of a client that waits to join. */
export interface Waiting {
  /** The event that the client waits for. */
  for: WaitingFor;
  /** The names of the hosts and co-hosts who are present. If none is present, the creator's name, if known. */
  hosts?: string[];
  /** The hosts' message to the waiting room. */
  message?: WaitingRoomMessage;
  /** The nodes to fall back to if this one fails. Send `join` there with the latest room token to keep the position in the waiting room. */
  standbys?: StandbyNode[];
}

/** The event that a waiting client waits for. */
export type WaitingFor =
  | 'host'
  | 'start';

/** A person in the waiting room. */
export interface WaitingPerson {
  /** The participant id. */
  id: string;
  /** The name that the person joined with. */
  name: string;
  /** The person has joined by telephone. */
  telephone?: boolean;
  /** The person is a guest. */
  unverified?: boolean;
}

/** The hosts' message to the waiting room. */
export interface WaitingRoomMessage {
  /** The name of the host. */
  name: string;
  /** The text. */
  text: string;
  /** When the message was written, as an RFC 3339 time in UTC. */
  timestamp: string;
}

/** A video track that the client subscribes to, and its size on the client's screen. */
export interface WantedTrack {
  /** The displayed height in device pixels, or 0 if unknown. */
  height?: number;
  /** The publisher's participant id. */
  participant: string;
  /** `camera` or `screen`. */
  source: SourceName;
  /** The displayed width in device pixels, or 0 if unknown. */
  width?: number;
}

/** A whiteboard of the meeting. */
export interface WhiteboardInfo {
  /** The id of the participant whose shared screen this whiteboard annotates. The whiteboard overlays that screen, which is 1600 units wide, and is deleted when sharing stops. */
  annotates?: string;
  /** When the whiteboard was created, as an RFC 3339 time in UTC. */
  created_at: string;
  /** The participant id of the whiteboard's creator, if the creator took part in the meeting. */
  created_by?: string;
  /** The id of the whiteboard. */
  id: string;
  /** The title. Empty for drawings on a shared screen. */
  name: string;
  /** The start of the occurrence for which the deck was prepared, as an RFC 3339 time in UTC. */
  planned_for?: string;
  /** The breakout room in which the whiteboard was created or is shown. Absent for the main room. A breakout room's whiteboard is visible only to hosts and to people who have been in that room, until it is shown elsewhere. */
  room?: string;
  /** The whiteboard is being presented to everyone in the room. */
  shown?: boolean;
  /** Present if the whiteboard is a deck of slides. */
  slides?: SlidesInfo;
}
