// Generated from /openapi.json by api/tests/client_types.rs. Do not edit.
import type { ConsentName, DeletedBy, FileInfo, MeetingState, RecordingState, SourceName } from '../protocol/generated';

export interface AddressList {
  /** The parts of the text that are not addresses. */
  invalid: string[];
  /** Each address once, in the order of the text. */
  people: NamedAddress[];
}

/** A planned occurrence of a meeting. */
export interface AgendaEntry {
  end_time: string | null;
  meeting: AgendaMeeting;
  /** The planned start, which is the occurrence's id in `…/occurrences`. */
  start_time: string;
  /** When it really started; `null` while it is `scheduled`. */
  started_at: string | null;
  status: AgendaStatus;
}

/** The meeting that an entry belongs to. */
export interface AgendaMeeting {
  creator_id: string;
  /** `null` if the cluster knows no name. */
  creator_name: string | null;
  /** Media and chat are end-to-end encrypted. */
  e2ee: boolean;
  /** For a recording that is shared with somebody outside the meeting, the id of the share, which only plays it. */
  id: string;
  /** The caller is a host or co-host. */
  is_host: boolean;
  /** The meeting can take place more than once. */
  is_recurring: boolean;
  meeting_name: string;
}

/** Whether a planned occurrence has taken place. One that nobody started stays `scheduled`. */
export type AgendaStatus = 'scheduled' | 'live' | 'ended';

export interface AnalyticsReport {
  meeting_analytics: MeetingAnalytics;
  /** The course of the occurrence, in at most 30 intervals of equal length. Present if the request has `at`. */
  timeline?: TimelineInterval[];
}

/** The attendance of one occurrence. */
export interface AttendanceList {
  ended_at: string;
  /** The attendees by name, and then the absent invitees by name. */
  people: PersonAttendance[];
  started_at: string;
  /** The number of invitees who did not attend. */
  total_absent: number;
  /** The number of people who attended, including those who are no longer listed. */
  total_attended: number;
  /** The number of attendees whose data was erased or has expired. */
  total_unlisted: number;
}

/** The actions that attendees are allowed to perform. */
export interface AttendeePermissions {
  chat: boolean;
  draw: boolean;
  react: boolean;
  rename: boolean;
  share_files: boolean;
  share_screen: boolean;
  unmute: boolean;
}

/** The appearance of a tenant's pages. `null` stands for the product's own name, colour or logo. */
export interface Branding {
  /** The accent colour, as `#rrggbb`. */
  colour: string | null;
  links: LegalLink[];
  /** The URL changes with the logo, and needs no token. */
  logo_url: string | null;
  name: string | null;
}

/** A user's calendar feed, without its URL. */
export interface CalendarFeed {
  /** When the current URL was created; `null` if there is none. */
  created_at: string | null;
  enabled: boolean;
}

/** What a code leads to. */
export interface CodeTarget {
  /** The tenant. */
  campus_id: string;
  /** The code in its usual spelling. */
  code: string;
  /** `null` for a personal room that its owner has not opened. */
  meeting_id: string | null;
  /** `null` unless the code is that of a personal room. */
  room: RoomOwner | null;
}

/** The progress of the composite video, `recording.mp4`. */
export interface CompositionProgress {
  percent: number;
  /** Why it failed. */
  problem: string | null;
  status: CompositionStatus;
}

export type CompositionStatus = 'none' | 'waiting' | 'composing' | 'ready' | 'failed';

/** Who gave the consent: `program` if a client sent it when joining, otherwise `person`. */
export type ConsentGiver = 'person' | 'program';

/** A participant's answer to the request for consent to be recorded. */
export interface ConsentRecord {
  answered_at: string | null;
  /** The participant's answer; `null` if they have not answered. */
  consent: ConsentName | null;
  given_by: ConsentGiver | null;
  participant_id: string;
  participant_name: string;
}

/** An API key, without its secret. */
export interface CreatedApiKey {
  created_at: string;
  created_by: string | null;
  expires_at: string | null;
  id: string;
  /** The secret to send as a bearer token. It is shown only once. */
  key: string;
  name: string;
  /** The user that the key acts as. */
  user_id: string;
  user_type: string | null;
}

export interface CreatedCalendarFeed {
  created_at: string;
  /** The secret URL. It is shown only once. */
  url: string;
}

/** An invitation to create an account, without its secret. */
export interface CreatedInvitation {
  created_at: string;
  created_by: string | null;
  email: string | null;
  expires_at: string;
  id: string;
  /** An email with the link has been queued. */
  is_mailed: boolean;
  /** The URL to send to the invited person. It is shown only once. */
  link: string;
  name: string | null;
  user_type: string | null;
}

/** A new key for LiveKit's SDKs. */
export interface CreatedLiveKitKey {
  created_at: string;
  /** What LiveKit calls the API key. */
  id: string;
  name: string;
  /** What LiveKit calls the API secret. It is shown only once. */
  secret: string;
}

/** The user that the request's token identifies. */
export interface CurrentUser {
  /** The tenant. */
  campus_id: string;
  email: string | null;
  /** Whether the user has an account on this cluster, and can change its name and password. */
  has_password: boolean;
  /** The language of the web client; `null` follows the browser. */
  language: string | null;
  name: string | null;
  /** The URL of a picture. */
  profile_image: string | null;
  /** Whether the cluster has a mail server, so that invitations are sent. */
  sends_mail: boolean;
  /** The IANA time zone in which times are shown; `null` follows the browser. */
  timezone: string | null;
  user_id: string;
  user_type: string | null;
}

export type DeliveryState = 'waiting' | 'accepted' | 'failed';

export interface EmailContent {
  /** The iCalendar attachment. */
  calendar: string | null;
  from: string;
  html: string;
  reply_to: string | null;
  subject: string;
  text: string;
  to: string;
}

export type EmailStatus = 'waiting' | 'sent' | 'failed';

export type EmailType = 'invitation' | 'account_invitation' | 'reminder' | 'change' | 'cancellation' | 'password_reset' | 'webhook';

export interface EnabledFeatures {
  audio: boolean;
  chat: boolean;
  recording: boolean;
  screen_share: boolean;
  speech_recognition: boolean;
  video: boolean;
}

/** The number of participants at each level of engagement. */
export interface Engagement {
  high_engagement: number;
  low_engagement: number;
  medium_engagement: number;
}

export interface ExpiredMeeting {
  id: string;
  meeting_name: string;
  /** The start of the retention period. */
  over_since: string | null;
}

/** The series that have content of occurrences which ended longer ago than the retention period. */
export interface ExpiredOccurrences {
  /** The configured retention period; `null` if occurrences are kept as long as their series. */
  configured_days: number | null;
  /** The retention period that this preview uses. */
  days: number;
  /** The 200 series with the oldest content. A series is not listed while it is live. */
  series: ExpiringSeries[];
  total_series: number;
}

export interface ExpiringRecording {
  delete_at: string | null;
  id: string;
  meeting_id: string;
  meeting_name: string;
}

export interface ExpiringSeries {
  id: string;
  meeting_name: string;
  /** The start of the retention period of its oldest content. */
  over_since: string;
}

/** Which features are enabled in a meeting. */
export interface Features {
  /** Whether participants may publish microphones. */
  audio_enabled: boolean;
  /** Whether hosts can create and open breakout rooms. */
  breakout_rooms_enabled: boolean;
  chat_enabled: boolean;
  /** Whether participants may raise their hands. */
  hand_raise_enabled: boolean;
  /** Present, and `false`, only if participants can't ask questions. */
  questions_enabled?: boolean;
  /** Whether recording may be started. */
  recording_enabled: boolean;
  /** Whether participants may share screens. */
  screen_sharing_enabled: boolean;
  /** Whether participants may publish cameras. */
  video_enabled: boolean;
  whiteboard_enabled: boolean;
}

export interface FinishedSignIn {
  /** The session's lifetime in seconds. */
  expires_in: number;
  name: string | null;
  /** The `next` of the request that started the sign-in. */
  next: string;
}

/** An occurrence that has ended. */
export interface HeldOccurrence {
  /** The sum of the times that they attended; `null` unless the caller is a host or co-host. */
  attended_seconds: number | null;
  ended_at: string;
  /** How long the caller attended; `null` if they did not, or if the attendance has expired. */
  own_seconds: number | null;
  /** The number of people who attended; `null` unless the caller is a host or co-host. */
  people: number | null;
  started_at: string;
}

export interface HeldOccurrenceList {
  /** Whether an occurrence is in progress. It is listed once it has ended. */
  is_live: boolean;
  meeting_name: string;
  /** Oldest first. */
  occurrences: HeldOccurrence[];
}

/** What an import does with a row. `new`: the person is invited. `changed`: their invitation is replaced, because it has another name or type. `invited`: they keep their invitation. `exists`: they are a user already. `duplicate`: an earlier row has the same person. */
export type ImportStatus = 'new' | 'changed' | 'invited' | 'exists' | 'duplicate';

/** One row of an imported file. */
export interface ImportedUser {
  email: string;
  /** The link of the open invitation; `null` if there is none, if somebody else created it, and in a dry run. */
  link: string | null;
  name: string | null;
  /** The number of the row, as spreadsheet programs show it. */
  row: number;
  status: ImportStatus;
  user_type: string | null;
}

/** An invitation to create an account, without its secret. */
export interface Invitation {
  created_at: string;
  created_by: string | null;
  email: string | null;
  expires_at: string;
  id: string;
  name: string | null;
  user_type: string | null;
}

/** What an invitation says about the invited person. */
export interface InvitationPreview {
  email: string | null;
  expires_at: string;
  name: string | null;
}

export interface Invitee {
  email: string | null;
  /** The user id or email address that names this person in `participants` and `co_hosts`. */
  id: string;
  /** Empty if the name is unknown. */
  name: string;
  role: RoleName;
}

export interface InviteeList {
  /** The invited people, followed by hosts and co-hosts without an invitation. The organizer is not among them. */
  invitees: Invitee[];
  /** The user who created the meeting. */
  organizer: Invitee;
  /** The caller's role in the meeting. */
  role: RoleName;
}

export interface JoinRecordingNotice {
  /** The client must ask the participant for consent to be recorded. */
  consent_needed: boolean;
  /** The participant's room is being recorded. */
  is_active: boolean;
}

/** `waiting` until the meeting starts and a host admits the participant; otherwise the meeting's status. */
export type JoinStatus = 'waiting' | 'live' | 'paused' | 'ended';

export interface JoinedMeeting {
  /** Media and chat are end-to-end encrypted. */
  e2ee: boolean;
  features_enabled: EnabledFeatures;
  /** The meeting's creator. */
  host: string;
  id: string;
  name: string;
}

/** For how many seconds each layer was the largest camera layer in use. Video with only one layer counts as large. */
export interface LayerSeconds {
  large: number;
  medium: number;
  small: number;
}

/** A link to a page such as the privacy policy. */
export interface LegalLink {
  label: string;
  url: string;
}

/** An API key in a list, with the names of the users that it refers to. */
export interface ListedApiKey {
  created_at: string;
  created_by: string | null;
  creator_name: string | null;
  expires_at: string | null;
  id: string;
  name: string;
  /** The user that the key acts as. */
  user_id: string;
  user_name: string | null;
  user_type: string | null;
}

/** An entry of the audit trail, with the current names of what it refers to. */
export interface ListedAuditEntry {
  /** The id of another affected record, such as a user or an API key. */
  about: string | null;
  /** The name of the user, API key, invitation or webhook in `about`; `null` if it no longer exists. */
  about_name: string | null;
  action: string;
  /** The IP address of the request. */
  address: string | null;
  /** The personal data of the user who performed the action has been erased. */
  forgotten: boolean;
  meeting_id: string | null;
  /** `null` if the entry is about no meeting, or the meeting was deleted. */
  meeting_name: string | null;
  name: string | null;
  /** The affected participants. */
  participant_ids: string[];
  revision: number;
  sequence: number;
  timestamp: string;
  /** The user who performed the action. */
  user_id: string | null;
}

/** A meeting in a list, with its organiser and its activity. */
export interface ListedMeeting {
  /** The number of viewers. */
  audience_count: number;
  /** The short code, which also works in the link `/m/CODE`. Webhook events and data exports don't have it. */
  code?: string;
  creator_id: string;
  /** `null` if the user directory does not know the creator. */
  creator_name: string | null;
  /** Media and chat are end-to-end encrypted. */
  e2ee: boolean;
  id: string;
  /** Always true. */
  is_active: boolean;
  meeting_end_time: string | null;
  meeting_name: string;
  meeting_start_time: string;
  meeting_type: MeetingType;
  /** The number of connected participants. */
  participant_count: number;
  /** The user ids and email addresses of the invited people. */
  participants: string[];
  /** When the latest occurrence started. */
  started_at: string | null;
  status: MeetingState;
}

/** A recording in a list across meetings. */
export interface ListedRecording {
  /** When the recording will be deleted automatically. */
  delete_at: string | null;
  duration_seconds: number;
  id: string;
  /** The caller may see it only because a host has shared it. */
  is_shared_with_me: boolean;
  meeting: AgendaMeeting;
  /** The recorded breakout room; `null` for the main room. */
  room_name: string | null;
  started_at: string;
  status: RecordingState;
  type: RecordingType;
}

/** A key for LiveKit's SDKs. */
export interface LiveKitKey {
  created_at: string;
  /** What LiveKit calls the API key. */
  id: string;
  name: string;
}

/** A meeting that is live or paused. */
export interface LiveMeeting {
  meeting: AgendaMeeting;
  /** The number of connected participants; `null` if a host has to admit the caller again. */
  participant_count: number | null;
  started_at: string;
}

export type MediaKind = 'audio' | 'video';

/** How media travels between a client and its node.  - `turn`: The built-in TURN server, over TLS. */
export type MediaTransport = 'udp' | 'tcp' | 'turn';

/** A meeting. Its password is never included. */
export interface Meeting {
  attendee_permissions: AttendeePermissions;
  /** The tenant. */
  campus_id: string;
  /** The short code, which also works in the link `/m/CODE`. Webhook events and data exports don't have it. */
  code?: string;
  created_at: string;
  creator_id: string;
  /** Media and chat are end-to-end encrypted. */
  e2ee: boolean;
  ended_at: string | null;
  features: Features;
  /** People can join without signing in. */
  guests_allowed: boolean;
  has_password: boolean;
  id: string;
  /** Always true. */
  is_active: boolean;
  /** Always false. */
  is_deleted: boolean;
  locked: boolean;
  max_participants: number;
  meeting_description: string;
  meeting_end_time: string | null;
  meeting_location: string;
  meeting_meta_data: MeetingMetadata;
  meeting_name: string;
  meeting_start_time: string;
  meeting_type: MeetingType;
  /** The user ids and email addresses of the invited people. */
  participants: string[];
  recording_config: RecordingConfig;
  recurrence: Recurrence | null;
  /** Everyone except hosts and co-hosts waits until a host admits them. */
  require_host_approval: boolean;
  started_at: string | null;
  status: MeetingState;
  updated_at: string;
  /** People without an invitation wait until a host admits them. */
  waiting_room_enabled: boolean;
}

/** The tokens and settings that a client needs to connect to a meeting. */
export interface MeetingAccess {
  /** The room token, for `join` on `/ws` and as a bearer token. */
  access_token: string;
  meeting_info: JoinedMeeting;
  participant_id: string;
  recording: JoinRecordingNotice;
  /** A bearer token for joining again as the same participant. `null` for viewers, for joins that use an API key or the cookie, and while any node of the cluster lacks support for rejoin tokens. */
  rejoin_token: string | null;
  role: RoleName;
  /** The request had a user token or the web client's cookie, which scripts cannot read. */
  signed_in: boolean;
  status: JoinStatus;
  webrtc_config: WebrtcConfig;
}

/** Statistics of a whole meeting. */
export interface MeetingAnalytics {
  average_participants: number;
  duration_minutes: number;
  participant_engagement: Engagement;
  /** The highest number of simultaneously connected participants. */
  peak_participants: number;
  /** The duration of recording, in minutes. */
  recording_duration: number;
  /** The duration of screen sharing, in minutes. */
  screen_share_duration: number;
  total_chat_messages: number;
  /** The number of people who attended. */
  total_participants: number;
  total_poll_votes: number;
  /** The number of polls, excluding drafts. */
  total_polls: number;
  total_questions: number;
}

/** The application's own metadata, plus the server's `webrtc_config`. */
export interface MeetingMetadata {
  webrtc_config: RouterConfig;
}

export interface MeetingPreview {
  /** The short code to pass on. For a visit to a personal room, it is the room's code. */
  code: string;
  /** The meeting is end-to-end encrypted: the caller needs its key or passphrase, which the server does not have. */
  e2ee: boolean;
  end_time: string | null;
  has_ended: boolean;
  /** The name of the meeting's creator. */
  host_name: string | null;
  /** The caller is a host or co-host. */
  is_host: boolean;
  /** The caller is signed in, or sent a valid rejoin token. */
  is_known: boolean;
  /** The meeting is in progress, as far as the caller may know. */
  is_live: boolean;
  /** When the meeting or its latest occurrence ended. `null` while it is live. */
  last_ended_at: string | null;
  meeting_name: string | null;
  /** The caller can't join without signing in to the meeting's tenant. */
  needs_account: boolean;
  /** The caller can't join without the meeting's password. */
  needs_password: boolean;
  /** The caller's existing participant record. */
  participant: OwnParticipant | null;
  /** The request had a user token or the web client's cookie. */
  signed_in: boolean;
  /** The planned start; for a series, that of the current or the next occurrence. */
  start_time: string | null;
}

export type MeetingType = 'instant' | 'scheduled' | 'recurring';

export interface MeetingUsage {
  /** The size of participants, chat, polls, whiteboards and all other records, including history. */
  bytes: number;
  /** The size of shared files and recordings, which is not part of `bytes`. */
  file_bytes: number;
  /** The quota for `bytes`; `null` if none is enforced. */
  max_bytes: number | null;
  meeting_id: string;
  meeting_name: string;
  /** The part of `bytes` that every node holds in memory. */
  memory_bytes: number;
  status: MeetingState;
}

/** A chat message. */
export interface Message {
  deleted_by: DeletedBy | null;
  edited_at: string | null;
  files: FileInfo[];
  id: string;
  /** The ids of the mentioned participants, or `everyone`. */
  mentions: string[];
  /** The text; empty if the message was deleted. */
  message: string;
  /** The sender. */
  participant_id: string;
  participant_name: string;
  reactions: ReactionSummary[];
  reply_to: string | null;
  /** The revision of the last change to the message or its reactions. */
  revision: number;
  /** A sequence number, which increases in the order in which messages were sent. */
  sequence: number;
  timestamp: string;
  /** The recipient of a private message. */
  to: string | null;
  /** The message was sent to all breakout rooms. */
  to_all_rooms: boolean;
  to_name: string | null;
  type: 'text';
}

/** Why a recorded part cannot be played. `lost`: the nodes that stored it have left the cluster. `unavailable`: those nodes are offline, and the part is added when they return. */
export type MissingReason = 'lost' | 'unavailable';

/** Why a participant's session on a node ended although they did not leave.  - `draining`: The node was being drained. - `node_down`: The node failed or was restarted. - `overloaded`: The node asked clients to move, because its load was too high. - `connection_lost`: The client lost its connection while the node kept running. */
export type MoveCause = 'draining' | 'node_down' | 'overloaded' | 'connection_lost';

export interface MovedOccurrence {
  original_start_time: string;
  start_time: string;
}

export interface NamedAddress {
  email: string;
  /** The name in the user directory, or else in the text. Empty if there is none. */
  name: string;
}

export interface NamedVote {
  /** The positions of the chosen options, starting at 0. */
  choices: number[];
  name: string | null;
  participant_id: string;
}

/** A node of the cluster. */
export interface Node {
  /** The drain in progress; `null` unless the node is being drained. */
  drain: NodeDrain | null;
  host: string;
  id: number;
  /** The node's utilisation; `null` if it has not reported for several seconds. */
  load_percent: number | null;
  /** The number of people connected to the node. */
  people: number;
  role: NodeRole;
  status: NodeState;
  version: string;
  zone: string;
}

export interface NodeDrain {
  since: string;
  /** When the remaining sessions are closed. */
  until: string;
}

/** The end of a session that the participant did not ask for. */
export interface NodeMove {
  at: string;
  from_node_id: number;
  reason: MoveCause;
  /** The node of the next session; `null` if the participant has not reconnected. */
  to_node_id: number | null;
}

/** A node's role in Raft, as the responding node knows it. A learner has a copy of the state, but no vote. */
export type NodeRole = 'leader' | 'voter' | 'learner';

export type NodeState = 'up' | 'down';

export interface Occurrence {
  end_time: string | null;
  /** The start time, which identifies the occurrence in paths. */
  id: string;
  start_time: string;
}

/** An email with its content. */
export interface OutboxEntry {
  attempts: number;
  created_at: string;
  /** Why the last attempt failed. */
  error: string | null;
  /** The delivery state as a sentence. */
  explanation: string;
  id: string;
  last_attempt_at: string | null;
  /** The email's content; `null` if its meeting or webhook no longer exists. */
  mail: EmailContent | null;
  /** The meeting that the email is about; `null` for other emails. */
  meeting_id: string | null;
  next_attempt_at: string | null;
  status: EmailStatus;
  type: EmailType;
}

export interface OwnParticipant {
  /** The participant's consent to be recorded; `null` if they have not answered. */
  consent: ConsentName | null;
  id: string;
  name: string;
}

/** An occurrence that was held. */
export interface PastOccurrence {
  ended_at: string;
  meeting: AgendaMeeting;
  /** The number of people who attended. Only for hosts and co-hosts. */
  participant_count: number | null;
  /** Its recordings that the caller can play, oldest first. */
  recording_ids: string[];
  started_at: string;
}

/** An attendee of an occurrence, or an invitee who missed it. */
export interface PersonAttendance {
  attended_seconds: number;
  /** The time with the camera on; `null` if it is not known. */
  camera_seconds: number | null;
  email: string | null;
  /** The engagement score from 0 to 100; `null` if they were absent or their activity is not known. */
  engagement: number | null;
  /** The number of public chat messages; `null` if it is not known. */
  messages: number | null;
  /** The time with the microphone on; `null` if it is not known. */
  microphone_seconds: number | null;
  /** The name, or else the email address or the user id. */
  name: string;
  /** `null` for an invitee without a participant record. */
  participant_id: string | null;
  /** The role that is assigned to them today. */
  role: RoleName;
  /** `null` for people without an account. */
  user_id: string | null;
  /** Each join and leave, oldest first; empty if they were absent. */
  visits: Visit[];
}

/** A user's room with a permanent link. Each visit to it is a meeting of its own. */
export interface PersonalRoom {
  code: string;
  /** The meeting of the current visit; `null` between visits. */
  meeting_id: string | null;
  /** The permanent link. */
  url: string;
}

/** Where a problem arose.  - `uplink`: The participant's device, or their network towards the node. - `downlink`: The participant's network from the node. - `network`: The participant's network, in an unknown direction. - `sender`: The device, network or node of another participant. - `node`: The participant's node, which was overloaded. - `relay`: The links between nodes. */
export type QualityCause = 'uplink' | 'downlink' | 'network' | 'sender' | 'node' | 'relay';

/** A problem over some time. */
export interface QualityFinding {
  cause: QualityCause;
  /** The number of freezes in the direction of the symptom. */
  freezes: number;
  from: string;
  /** The packet loss in the direction of the symptom. */
  loss_percent: number | null;
  /** The measurements while the problem lasted; `null` if the cause is `sender`. */
  measurements: QualityMeasurements | null;
  /** The node on which the problem began. */
  node_id: number;
  ongoing: boolean;
  /** The participant whose media was impaired, if the cause is `sender`. Only hosts and administrators see it. */
  sender_id: string | null;
  /** Whether only the small layer was in use in the direction of the symptom, for at least 80 % of the time. */
  small_layer_only: boolean;
  symptom: QualitySymptom;
  /** The finding in English. */
  text: string;
  /** When the problem was last measured. */
  to: string;
  worker: number;
}

/** The quality history of one participant. */
export interface QualityHistory {
  /** What to do about the most important finding, in English. */
  advice: string | null;
  /** The cause of the most important finding; `null` if there are no findings. */
  cause: QualityCause | null;
  /** The most important findings and the latest move, in English. */
  conclusion: string;
  connected: boolean;
  /** The problems, the most important first. */
  findings: QualityFinding[];
  /** The latest moves between nodes and reconnects, oldest first. */
  moves: NodeMove[];
  name: string;
  /** The node that serves the participant, or served them last. */
  node_id: number | null;
  /** Whether the most important finding continues. */
  ongoing: boolean;
  participant_id: string;
  /** The measurements, oldest first. Older periods are longer. */
  periods: QualityPeriod[];
  rating: QualityRating;
  total_moves: number;
  /** The measurements over all periods; `null` if there are none. */
  totals: QualityMeasurements | null;
  /** The transport in the latest period. */
  transport: MediaTransport | null;
  /** The media worker on that node. */
  worker: number | null;
}

/** The measurements over some time. */
export interface QualityMeasurements {
  /** The average estimate of the downlink's bandwidth; `null` if the client sends no transport-wide feedback. */
  available_kbps: number | null;
  /** The media to the participant. */
  downlink: QualityTraffic;
  /** The highest utilisation of the media worker. */
  load_percent: number;
  /** The average round-trip time between client and node; `null` if the client has not reported it. */
  round_trip_ms: number | null;
  /** The media from the participant. */
  uplink: QualityTraffic;
}

/** The quality of a participant's connection over some time. */
export interface QualityPeriod {
  /** The average estimate of the downlink's bandwidth; `null` if the client sends no transport-wide feedback. */
  available_kbps: number | null;
  /** The media to the participant. */
  downlink: QualityTraffic;
  from: string;
  /** The highest utilisation of the media worker. */
  load_percent: number;
  node_id: number;
  problems: QualityProblem[];
  /** The average round-trip time between client and node; `null` if the client has not reported it. */
  round_trip_ms: number | null;
  to: string;
  transport: MediaTransport;
  /** The media from the participant. */
  uplink: QualityTraffic;
  worker: number;
}

/** A measurement that is bad enough for people to notice.  - `overload`: The media worker that serves the participant is overloaded. - `uplink_loss`: Packets from the participant are lost. - `uplink_freezes`: The video from the participant's camera freezes. - `downlink_loss`: Packets to the participant are lost. - `low_bandwidth`: Video for the participant is paused, because their downlink is too slow. - `high_delay`: The round-trip time is too long for a conversation. */
export type QualityProblem = 'overload' | 'uplink_loss' | 'uplink_freezes' | 'downlink_loss' | 'low_bandwidth' | 'high_delay';

/** A rating of a participant's quality. The problems of other participants don't count.  - `poor`: A problem continues, or problems lasted for a minute or for a tenth of the time. - `fair`: There were short problems. - `unknown`: Nothing has been measured. */
export type QualityRating = 'good' | 'poor' | 'fair' | 'unknown';

/** The quality of one participant in brief. */
export interface QualitySummary {
  /** What to do about the most important finding, in English. */
  advice: string | null;
  /** The cause of the most important finding; `null` if there are no findings. */
  cause: QualityCause | null;
  /** The most important findings and the latest move, in English. */
  conclusion: string;
  connected: boolean;
  name: string;
  /** The node that serves the participant, or served them last. */
  node_id: number | null;
  /** Whether the most important finding continues. */
  ongoing: boolean;
  participant_id: string;
  rating: QualityRating;
  total_moves: number;
  /** The measurements over all periods; `null` if there are none. */
  totals: QualityMeasurements | null;
  /** The transport in the latest period. */
  transport: MediaTransport | null;
  /** The media worker on that node. */
  worker: number | null;
}

/** The symptom that a finding is about.  - `overload`: The media worker was overloaded. - `uplink_loss`: Packets to the node were lost. - `uplink_freezes`: The video from a camera stopped before it reached its node. - `downlink_loss`: Packets from the node were lost. - `low_bandwidth`: Video was paused, because the downlink was too slow. - `high_delay`: The round-trip time was long. - `relay_freezes`: The video of others stopped on its way through the cluster. */
export type QualitySymptom = 'overload' | 'uplink_loss' | 'uplink_freezes' | 'downlink_loss' | 'low_bandwidth' | 'high_delay' | 'relay_freezes';

/** The media in one direction between a client and its node. */
export interface QualityTraffic {
  /** How often a camera's video stopped for half a second before it reached the participant's node. */
  freezes: number;
  /** The average bitrate of the payload. */
  kbps: number;
  layer_seconds: LayerSeconds;
  /** The packets that were lost before retransmission; `null` if none were counted. */
  loss_percent: number | null;
}

export interface ReactionSummary {
  count: number;
  /** The caller has reacted with this emoji. */
  mine: boolean;
  /** An emoji. */
  reaction: string;
}

/** A time range in which a participant spoke or shared a screen. */
export interface RecordedChapter {
  end_ms: number;
  participant_id: string;
  participant_name: string | null;
  start_ms: number;
}

/** The composite video, or a file with the transcript, chapters, chat, polls, questions or a whiteboard. */
export interface RecordedFile {
  /** For the composite video: the time ranges that it contains, played consecutively. */
  active: RecordedSpan[] | null;
  media_type: string;
  name: string;
  url: string;
  whiteboard_name: string | null;
}

/** A time range with nothing to play. */
export interface RecordedGap {
  end_ms: number;
  /** Why the time range can't be played; `null` if nothing was recorded, for example during a pause. */
  missing: MissingReason | null;
  start_ms: number;
}

/** A time range, in milliseconds since the start of the recording. */
export interface RecordedSpan {
  end_ms: number;
  start_ms: number;
}

/** The recording of one camera, microphone or screen. Time 0 in the track's file corresponds to `start_ms`. */
export interface RecordedTrack {
  /** The time ranges in which the track was being sent. */
  active: RecordedSpan[];
  codec: 'opus' | 'vp8' | 'vp9' | 'h264' | 'h265' | 'av1';
  end_ms: number;
  /** The time ranges in which the track has nothing to play, for example because it was muted. */
  gaps: RecordedSpan[];
  height: number;
  media_type: string;
  /** The file name. */
  name: string;
  participant_id: string;
  participant_name: string | null;
  /** The file size in bytes. */
  size: number;
  source: SourceName;
  /** The time ranges in which speech was audible; empty except for microphones. */
  speech: RecordedSpan[];
  start_ms: number;
  url: string;
  /** The video width in pixels; 0 for audio. */
  width: number;
}

/** A whiteboard that was shown to everyone. Its file has one JSON object per line, and lists what the participants who agreed to be recorded drew over time. */
export interface RecordedWhiteboard {
  /** The time ranges in which it was shown. */
  active: RecordedSpan[];
  media_type: string;
  /** The file name. */
  name: string;
  /** The file size in bytes. */
  size: number;
  url: string;
  whiteboard_id: string;
  /** The current name; `null` if the whiteboard has been deleted, or the caller sees the recording only through a share. */
  whiteboard_name: string | null;
}

/** The recording settings of a meeting. */
export interface RecordingConfig {
  /** Starts recording when the meeting starts. */
  auto_record: boolean;
  record_audio: boolean;
  record_chat: boolean;
  record_video: boolean;
  /** Days to keep the recording, ≥ 1; the server's default if absent. */
  retention_days: number | null;
  /** `local` or `cloud`. */
  storage_location: string;
}

/** A recording with its tracks and files. Times are in milliseconds since its start. Links need no token, and expire after five minutes. */
export interface RecordingDetails {
  /** A renewed room token, so that callers who sent one can keep watching. Tokens are renewed for up to 12 hours after the caller joined or last took part. */
  access_token: string | null;
  /** The caller sees the recording only because it is shared with them. */
  by_share: boolean;
  /** The caller can change and delete the recording. */
  can_change: boolean;
  /** The caller can share the recording: they are a host, co-host or administrator, and the participants were told about sharing. */
  can_share: boolean;
  composition: CompositionProgress;
  /** When the recording ended, or when it started if it is still running. */
  created_at: string;
  /** When the recording will be deleted automatically. */
  delete_at: string | null;
  duration_seconds: number;
  end_ms: number;
  ended_at: string | null;
  files: RecordedFile[];
  gaps: RecordedGap[];
  /** An administrator has placed a hold, which prevents deletion. */
  hold: boolean;
  id: string;
  meeting_name: string | null;
  /** Why parts cannot be played; `null` if the recording is complete. */
  missing: MissingReason | null;
  /** The player page, for everyone who may see the recording. */
  page_url: string;
  /** An error, such as a full disk. Only for hosts, co-hosts and administrators. */
  problem: string | null;
  /** The recorded breakout room; `null` for the main room. */
  room_id: string | null;
  room_name: string | null;
  /** The screen shares over time. */
  screens: RecordedChapter[];
  /** With whom the recording is shared. Only for hosts, co-hosts and administrators. */
  share: RecordingShare | null;
  size_mb: number;
  /** The active speakers over time. */
  speakers: RecordedChapter[];
  start_ms: number;
  started_at: string;
  /** The participant who started the recording; `null` if it was started automatically or by an application. */
  started_by: string | null;
  status: RecordingState;
  tracks: RecordedTrack[];
  type: RecordingType;
  /** A link to the composite video, for the caller only and valid for five minutes. Until that video exists, this is `page_url`. */
  url: string;
  /** The whiteboards that were shown to everyone. */
  whiteboards: RecordedWhiteboard[];
}

/** The information that people need before they join a recorded meeting. */
export interface RecordingNotice {
  /** Participants will be asked for consent, because a recording is running or starts with the meeting, or because captions are stored. */
  consent_needed: boolean;
  /** The main room is being recorded. */
  is_active: boolean;
  /** Speech recognition is on. */
  live_captions: boolean;
  /** The audiences with which hosts can share recordings. Tell people about them when you ask for consent. */
  may_be_shared_with: ShareAudience[];
}

/** With whom a recording is shared. */
export interface RecordingShare {
  audience: ShareAudience;
  /** When the share ends; `null` if it lasts until it is withdrawn. */
  expires_at: string | null;
  /** The link for the audience. If that is `anyone`, it contains a secret. */
  url: string;
}

export type RecordingType = 'video' | 'audio';

export interface Recurrence {
  /** The start times of additional occurrences. */
  also: string[];
  /** The start times of cancelled occurrences. */
  except: string[];
  moved: MovedOccurrence[];
  /** An RFC 5545 recurrence rule, such as `FREQ=WEEKLY;BYDAY=MO`. */
  rrule: string;
  /** The rule's IANA time zone, such as `Europe/Berlin`. */
  timezone: string;
}

/** The media link from one node to another, during the last five seconds. */
export interface Relay {
  from_node_id: number;
  /** The packets that were lost or dropped; `null` if none were sent. */
  loss_percent: number | null;
  /** The number of publishers whose media takes this way if somebody subscribes to it, in all meetings. */
  publishers: number;
  round_trip_ms: number | null;
  to_node_id: number;
  /** Whether the link is connected; `null` if the sending node did not respond, or has not measured it yet. */
  up: boolean | null;
}

/** The account whose password a link resets. */
export interface ResetAccount {
  email: string;
}

/** A link with which a user can set a new password. */
export interface ResetLink {
  expires_at: string;
  /** The URL to give to the user. It is shown only once. */
  link: string;
}

/** The data that retention would delete. */
export interface RetentionPreview {
  /** The configured retention period; `null` if meetings are kept indefinitely. */
  configured_days: number | null;
  /** The retention period that this preview uses. */
  days: number | null;
  /** The oldest 200 of the expired meetings. */
  meetings: ExpiredMeeting[];
  /** Present if a retention period for occurrences is configured or requested. */
  occurrences?: ExpiredOccurrences;
  /** Up to 200 recordings that will be deleted within 30 days. */
  recordings: ExpiringRecording[];
  total_meetings: number;
  /** The number of public chat messages. */
  total_messages: number;
  total_participants: number;
}

export type RoleName = 'host' | 'co_host' | 'presenter' | 'attendee';

export interface RoomOwner {
  /** The caller is the owner. */
  is_own: boolean;
  owner_name: string | null;
}

export interface RouterConfig {
  router_id: string;
  transport_options: TransportOptions;
}

/** An `RTCIceServer` of the WebRTC specification, with one URL. */
export interface RtcIceServer {
  credential: string | null;
  urls: string;
  username: string | null;
}

export interface RtcpFeedback {
  parameter: string;
  type: string;
}

/** The supported codecs and RTP header extensions, in mediasoup's format. */
export interface RtpCapabilities {
  codecs: RtpCodec[];
  headerExtensions: RtpHeaderExtension[];
}

export interface RtpCodec {
  channels?: number;
  clockRate: number;
  kind: MediaKind;
  mimeType: string;
  /** The codec's SDP format parameters (`a=fmtp`). */
  parameters: object;
  preferredPayloadType: number;
  rtcpFeedback: RtcpFeedback[];
}

export interface RtpHeaderExtension {
  direction: string;
  kind: MediaKind;
  preferredEncrypt: boolean;
  preferredId: number;
  uri: string;
}

export type SecretKind = 'api_key' | 'livekit_key' | 'invitation' | 'webhook' | 'recording_share';

/** `invitees`: the invited people, whether or not they attended. `organisation`: all users of the tenant, except guests. `anyone`: the invitees, and everyone who has the link. */
export type ShareAudience = 'invitees' | 'organisation' | 'anyone';

/** An uploaded file. */
export interface SharedFile {
  /** The id of the file. */
  id: string;
  /** The file's media type as declared by the sender, such as `image/png`. */
  media_type: string;
  /** The chat message that contains the file; `null` until it is sent. */
  message_id: string | null;
  /** The file name. It can contain any characters, so display it as plain text. */
  name: string;
  participant_id: string;
  participant_name: string | null;
  /** The SHA-256 hash of the content, in hexadecimal. */
  sha256: string | null;
  /** The file size in bytes. */
  size: number;
  uploaded_at: string;
}

/** How a user signs in: with the `password` of an account, or with a token of an identity `provider` or an application. `none` means that their account was removed, while their data remains. */
export type SignInMethod = 'password' | 'provider' | 'none';

/** What the sign-in page can offer besides the password form. */
export interface SignInMethods {
  /** Whether a password can be reset by email. */
  password_reset: boolean;
  providers: SignInProvider[];
}

/** An identity provider for single sign-on. */
export interface SignInProvider {
  id: string;
  /** The name to show. */
  label: string;
}

export interface SignedOut {
  /** After a single sign-on: the page that signs the user out at the provider too, if it has one. */
  provider_url: string | null;
}

export interface StartedSignIn {
  /** The page to which the provider sends the browser back. */
  redirect_uri: string;
  /** The provider's sign-in page. */
  url: string;
}

/** A recording of one room. */
export interface StoredRecording {
  /** The caller sees the recording only because it is shared with them. */
  by_share: boolean;
  /** The caller can share the recording: they are a host, co-host or administrator, and the participants were told about sharing. */
  can_share: boolean;
  composition: CompositionProgress;
  /** When the recording ended, or when it started if it is still running. */
  created_at: string;
  /** When the recording will be deleted automatically. */
  delete_at: string | null;
  duration_seconds: number;
  ended_at: string | null;
  /** An administrator has placed a hold, which prevents deletion. */
  hold: boolean;
  id: string;
  /** Why parts cannot be played; `null` if the recording is complete. */
  missing: MissingReason | null;
  /** The player page, for everyone who may see the recording. */
  page_url: string;
  /** An error, such as a full disk. Only for hosts, co-hosts and administrators. */
  problem: string | null;
  /** The recorded breakout room; `null` for the main room. */
  room_id: string | null;
  room_name: string | null;
  /** With whom the recording is shared. Only for hosts, co-hosts and administrators. */
  share: RecordingShare | null;
  size_mb: number;
  started_at: string;
  /** The participant who started the recording; `null` if it was started automatically or by an application. */
  started_by: string | null;
  status: RecordingState;
  type: RecordingType;
  /** A link to the composite video, for the caller only and valid for five minutes. Until that video exists, this is `page_url`. */
  url: string;
}

/** The usage of the caller's tenant. */
export interface TenantUsage {
  /** The size of participants, chat, polls, whiteboards and all other records, including history. */
  bytes: number;
  campus_id: string;
  /** The size of shared files and recordings, which is not part of `bytes`. */
  file_bytes: number;
  /** The quota for `bytes`; `null` if none is enforced. */
  max_bytes: number | null;
  /** The quota for `meetings`; `null` if none is enforced. */
  max_meetings: number | null;
  /** The number of meetings, including ended ones. */
  meetings: number;
  /** The part of `bytes` that every node holds in memory. */
  memory_bytes: number;
}

/** A user of the caller's tenant. */
export interface TenantUser {
  email: string | null;
  /** Present if an administrator has disabled the user. */
  is_disabled?: boolean;
  name: string;
  sign_in: SignInMethod;
  user_id: string;
  user_type: string | null;
}

export interface TenantUsers {
  /** The number of matching users on all pages. */
  total: number;
  users: TenantUser[];
}

export interface TimelineInterval {
  from: string;
  /** The number of public chat messages. */
  messages: number;
  /** The highest number of people who were in the meeting simultaneously. */
  participants: number;
  questions: number;
}

/** A line of a transcript. Times are in milliseconds since the start of the recording. */
export interface TranscriptLine {
  end_ms: number;
  id: string;
  language: string | null;
  participant_id: string | null;
  /** The speaker's name; empty if the speaker is unknown. */
  participant_name: string;
  start_ms: number;
  text: string;
}

export interface TransportOptions {
  enableTcp: boolean;
  enableUdp: boolean;
  preferUdp: boolean;
}

export interface TrendFigures {
  meeting_minutes: number;
  /** The number of occurrences that were held. */
  meetings: number;
  /** The sum of the times that the participants attended. */
  participant_minutes: number;
  /** The number of people who attended. A person counts once for each occurrence. */
  participants: number;
  recording_minutes: number;
  recordings: number;
}

/** The length of a period. Weeks begin on Monday. */
export type TrendInterval = 'day' | 'week' | 'month';

export interface TrendOrganiser {
  meeting_minutes: number;
  /** The number of occurrences that were held. */
  meetings: number;
  /** `null` if the cluster knows no name. */
  name: string | null;
  /** The sum of the times that the participants attended. */
  participant_minutes: number;
  /** The number of people who attended. A person counts once for each occurrence. */
  participants: number;
  recording_minutes: number;
  recordings: number;
  user_id: string;
}

export interface TrendPeriod {
  /** The first day of the period. Days before `from` and after `to` are not counted. */
  date: string;
  meeting_minutes: number;
  /** The number of occurrences that were held. */
  meetings: number;
  /** The sum of the times that the participants attended. */
  participant_minutes: number;
  /** The number of people who attended. A person counts once for each occurrence. */
  participants: number;
  recording_minutes: number;
  recordings: number;
}

/** Analytics across meetings. */
export interface Trends {
  /** The first day, such as `2027-01-31`. */
  from: string;
  interval: TrendInterval;
  /** The ten users who created the meetings that were held most often. The export has all of them. */
  organisers: TrendOrganiser[];
  /** All periods, oldest first. */
  periods: TrendPeriod[];
  timezone: string;
  /** The last day. */
  to: string;
  totals: TrendFigures;
}

/** A valid secret that can't be traced to a person with access. */
export interface UnattributedSecret {
  /** For a share, the start of the recording. */
  created_at: string;
  kind: SecretKind;
  /** The name of a key, the invited address, the URL of a webhook, or the name of a recorded meeting. May be empty. */
  name: string;
  /** `DELETE` this path to revoke the secret. */
  path: string;
}

/** A user in the tenant's user directory. Unknown values are empty strings. */
export interface User {
  email: string;
  id: string;
  name: string;
  /** The URL of a picture. */
  profile_image: string;
  /** The user type, such as `admin`. */
  role: string;
}

/** The result of an import, or of its dry run. */
export interface UserImport {
  /** The headings of the columns that were not used. */
  ignored_columns: string[];
  /** The people with the status `new` or `changed` get an email. */
  is_mailed: boolean;
  /** The people in the order of the file. */
  people: ImportedUser[];
}

export interface UserSearchResult {
  search_query: string;
  /** The total number of matches, regardless of `limit`. */
  total_found: number;
  users: User[];
}

/** A new user token. */
export interface UserToken {
  /** The token's lifetime in seconds. */
  expires_in: number;
  name: string;
  token: string;
  token_type: 'Bearer';
  user_id: string;
}

/** The usage of the meetings that a user has created, with the content of all authors. */
export interface UserUsage {
  /** The size of participants, chat, polls, whiteboards and all other records, including history. */
  bytes: number;
  /** The size of shared files and recordings, which is not part of `bytes`. */
  file_bytes: number;
  /** The quota for `bytes`; `null` if none is enforced. */
  max_bytes: number | null;
  /** The quota for `meetings`; `null` if none is enforced. */
  max_meetings: number | null;
  /** The number of meetings, including ended ones. */
  meetings: number;
  /** The part of `bytes` that every node holds in memory. */
  memory_bytes: number;
  /** `null` if the user directory does not know the user. */
  name: string | null;
  user_id: string;
}

export interface Visit {
  joined_at: string;
  left_at: string;
}

/** A webhook, without its secret. */
export interface Webhook {
  created_at: string;
  created_by: string | null;
  description: string;
  disabled_by: WebhookDisabledBy | null;
  /** The subscribed events; `null` for all except `message.sent`. */
  events: WebhookEventType[] | null;
  /** The number of events whose delivery was abandoned. They can be replayed. */
  failed_events: number;
  /** When the current series of failed attempts began. */
  failing_since: string | null;
  id: string;
  is_enabled: boolean;
  /** Present if events have LiveKit's format: the key that signs them. */
  livekit_key?: string;
  /** The number of undelivered events that were dropped because of storage limits. */
  lost_events: number;
  /** Deliveries are paused until this time, after failed attempts. */
  paused_until: string | null;
  url: string;
  waiting_events: number;
}

/** The delivery of one event to a webhook. */
export interface WebhookDelivery {
  attempts: number;
  /** Sent as the header `webhook-id`. */
  id: string;
  last_attempt_at: string | null;
  meeting_id: string | null;
  next_attempt_at: string | null;
  /** The start of the last response body, or the error. */
  response: string;
  /** The HTTP status of the last attempt; `null` if there was no response. */
  response_status: number | null;
  status: DeliveryState;
  /** When the event occurred. */
  timestamp: string;
  type: WebhookEventType;
}

export type WebhookDisabledBy = 'administrator' | 'receiver' | 'account_removal';

export type WebhookEventType = 'meeting.created' | 'meeting.updated' | 'meeting.started' | 'meeting.paused' | 'meeting.resumed' | 'meeting.ended' | 'meeting.deleted' | 'participant.waiting' | 'participant.joined' | 'participant.left' | 'participant.removed' | 'message.sent' | 'file.shared' | 'poll.closed' | 'question.asked' | 'question.answered' | 'webhook.test' | 'recording.started' | 'recording.ready' | 'recording.failed' | 'recording.deleted';

export interface WebrtcConfig {
  /** The ICE servers. Their TURN credentials are for the caller only. */
  ice_servers: RtcIceServer[];
  router_capabilities: RtpCapabilities;
  /** The id of the meeting's main room. */
  router_id: string;
}
