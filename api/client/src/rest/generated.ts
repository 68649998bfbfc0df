// Generated from /openapi.json by api/tests/client_types.rs. Do not edit.
import type { CaptionInfo, ConsentName, DeletedBy, FileInfo, MeetingState, NotesInfo, PermissionName, PollInfo, PollKindName, PollOptionInfo, PollResults, PollState, QuestionInfo, QuestionState, RecordingState, ResultsForName, SlideInfo, SlidesInfo, SourceName, StageName, StreamInfo, WaitingRoomMessage, WhiteboardInfo } from '../protocol/generated';

/** The `data` of each route's response. `{}` stands for a path parameter. */
export interface Routes {
  "GET api/accounts": Account[] & { next_cursor?: string };
  "DELETE api/accounts/{}": Revocations;
  "PATCH api/accounts/{}": Account;
  "POST api/accounts/{}/reset-link": ResetLink;
  "POST api/addresses": AddressList;
  "GET api/agenda": AgendaEntry[] & { next_cursor?: string };
  "GET api/agenda/hidden": AgendaMeeting[];
  "DELETE api/agenda/hidden/{}": null;
  "PUT api/agenda/hidden/{}": null;
  "GET api/agenda/live": LiveMeeting[];
  "GET api/agenda/past": PastOccurrence[] & { next_cursor?: string };
  "GET api/analytics": Trends;
  "GET api/audit": ListedAuditEntry[] & { next_cursor?: string };
  "POST api/auth/accept": UserToken;
  "POST api/auth/activity": SessionActivity;
  "POST api/auth/guest": UserToken;
  "POST api/auth/invitation": InvitationPreview;
  "GET api/auth/invitations": Invitation[];
  "POST api/auth/invitations": CreatedInvitation;
  "POST api/auth/invitations/import": UserImport;
  "DELETE api/auth/invitations/{}": null;
  "POST api/auth/ldap/test": SignInTest;
  "POST api/auth/login": UserToken;
  "POST api/auth/logout": SignedOut;
  "GET api/auth/methods": SignInMethods;
  "POST api/auth/password": UserToken;
  "POST api/auth/reset": UserToken;
  "POST api/auth/reset/check": ResetAccount;
  "POST api/auth/reset/request": null;
  "POST api/auth/sso/finish": FinishedSignIn;
  "POST api/auth/sso/logout": null;
  "POST api/auth/sso/start": StartedSignIn;
  "POST api/auth/sso/test/finish": SignInTest;
  "POST api/auth/sso/test/start": StartedSignInTest;
  "GET api/branding": Branding;
  "PATCH api/branding": Branding;
  "GET api/codes/{}": CodeTarget;
  "GET api/embedding": Embedding;
  "PUT api/embedding": Embedding;
  "GET api/events": EventList;
  "GET api/jobs": JobQueue[];
  "POST api/jobs/retry": JobQueue[];
  "GET api/keys": ListedApiKey[] & { next_cursor?: string };
  "POST api/keys": CreatedApiKey;
  "DELETE api/keys/{}": null;
  "PATCH api/keys/{}": ApiKey;
  "GET api/livekit/keys": LiveKitKey[];
  "POST api/livekit/keys": CreatedLiveKitKey;
  "DELETE api/livekit/keys/{}": null;
  "DELETE api/me": Erasure;
  "GET api/me": CurrentUser;
  "PATCH api/me": CurrentUser;
  "DELETE api/me/calendar": null;
  "GET api/me/calendar": CalendarFeed;
  "POST api/me/calendar": CreatedCalendarFeed;
  "POST api/me/emails/confirm": null;
  "POST api/me/emails/request": null;
  "GET api/me/export": PersonalData;
  "DELETE api/me/room": null;
  "POST api/me/room": PersonalRoom;
  "POST api/me/room/open": PersonalRoom;
  "GET api/meeting": ListedMeeting[] & { next_cursor?: string };
  "POST api/meeting": Meeting;
  "GET api/meeting/system/health": SystemHealth;
  "GET api/meeting/system/stats": SystemReport;
  "DELETE api/meeting/{}": null;
  "GET api/meeting/{}": MeetingDetails;
  "PATCH api/meeting/{}": MeetingDetails;
  "PUT api/meeting/{}": MeetingDetails;
  "GET api/meeting/{}/analytics": AnalyticsReport;
  "GET api/meeting/{}/attendance": AttendanceList & { next_cursor?: string };
  "GET api/meeting/{}/attendance/export": AttendanceList;
  "GET api/meeting/{}/attendance/series": SeriesAttendance & { next_cursor?: string };
  "GET api/meeting/{}/attendance/series/export": SeriesAttendance;
  "GET api/meeting/{}/blocked": BlockedList;
  "DELETE api/meeting/{}/blocked/{}": AffectedParticipants;
  "DELETE api/meeting/{}/breakout-rooms": BreakoutRoomList;
  "GET api/meeting/{}/breakout-rooms": BreakoutRoomList;
  "PATCH api/meeting/{}/breakout-rooms": BreakoutRoomList;
  "POST api/meeting/{}/breakout-rooms": BreakoutRoomList;
  "POST api/meeting/{}/breakout-rooms/assign": BreakoutRoomList;
  "POST api/meeting/{}/breakout-rooms/distribute": BreakoutRoomList;
  "POST api/meeting/{}/breakout-rooms/enter": BreakoutRoomList;
  "GET api/meeting/{}/breakout-rooms/export": BreakoutVisitList;
  "DELETE api/meeting/{}/breakout-rooms/{}": BreakoutRoomList;
  "PATCH api/meeting/{}/breakout-rooms/{}": BreakoutRoomList;
  "DELETE api/meeting/{}/captions": null;
  "GET api/meeting/{}/captions": CaptionList & { next_cursor?: string };
  "POST api/meeting/{}/captions": null;
  "PUT api/meeting/{}/captions/live": SpeechRecognition;
  "GET api/meeting/{}/chat": MessageList;
  "POST api/meeting/{}/chat": Message | null;
  "DELETE api/meeting/{}/chat/{}": Message | null;
  "GET api/meeting/{}/chat/{}": Message;
  "PATCH api/meeting/{}/chat/{}": Message | null;
  "GET api/meeting/{}/chat/{}/reactions": ReactionList;
  "DELETE api/meeting/{}/chat/{}/reactions/{}": Message | null;
  "PUT api/meeting/{}/chat/{}/reactions/{}": Message | null;
  "GET api/meeting/{}/embedding": EmbeddingCheck;
  "POST api/meeting/{}/end": EndedMeeting;
  "GET api/meeting/{}/files": FileList & { next_cursor?: string };
  "POST api/meeting/{}/files": UploadedFiles;
  "DELETE api/meeting/{}/files/{}": null;
  "GET api/meeting/{}/files/{}/link": DownloadLink;
  "POST api/meeting/{}/go-live": null;
  "DELETE api/meeting/{}/hands": RaisedHandList;
  "GET api/meeting/{}/hands": RaisedHandList;
  "GET api/meeting/{}/held-occurrences": HeldOccurrenceList;
  "DELETE api/meeting/{}/invitation-link": InvitationLink;
  "GET api/meeting/{}/invitation-link": InvitationLink;
  "GET api/meeting/{}/invitees": InviteeList;
  "POST api/meeting/{}/join": MeetingAccess;
  "POST api/meeting/{}/join-links": JoinLink;
  "POST api/meeting/{}/leave": Departure;
  "POST api/meeting/{}/link-session": LinkSession;
  "GET api/meeting/{}/live-stats": LiveStatisticsReport;
  "GET api/meeting/{}/notes": NotesList;
  "DELETE api/meeting/{}/notes/{}": null;
  "GET api/meeting/{}/notes/{}": NotesView;
  "PATCH api/meeting/{}/notes/{}": NotesInfo;
  "GET api/meeting/{}/occurrences": OccurrenceList;
  "DELETE api/meeting/{}/occurrences/{}": null;
  "PATCH api/meeting/{}/occurrences/{}": Occurrence;
  "DELETE api/meeting/{}/participants": ParticipantRemoval;
  "GET api/meeting/{}/participants": ParticipantList & { next_cursor?: string };
  "POST api/meeting/{}/participants": ParticipantAddition;
  "POST api/meeting/{}/participants/ask-to-unmute": AffectedParticipants;
  "POST api/meeting/{}/participants/mute": AffectedParticipants;
  "PATCH api/meeting/{}/participants/{}": Participant | null;
  "GET api/meeting/{}/participants/{}/attributes": ParticipantAttributes;
  "PATCH api/meeting/{}/participants/{}/attributes": ParticipantAttributes;
  "DELETE api/meeting/{}/participants/{}/captions": CaptionPermission;
  "PUT api/meeting/{}/participants/{}/captions": CaptionPermission;
  "DELETE api/meeting/{}/participants/{}/hand": RaisedHandList;
  "PUT api/meeting/{}/participants/{}/hand": RaisedHandList;
  "DELETE api/meeting/{}/participants/{}/help": BreakoutRoomList;
  "PUT api/meeting/{}/participants/{}/help": BreakoutRoomList;
  "GET api/meeting/{}/participants/{}/quality": QualityHistory;
  "DELETE api/meeting/{}/participants/{}/recordings": null;
  "PATCH api/meeting/{}/participants/{}/role": RoleUpdate;
  "DELETE api/meeting/{}/participants/{}/spotlight": SpotlightList;
  "PUT api/meeting/{}/participants/{}/spotlight": SpotlightList;
  "DELETE api/meeting/{}/participants/{}/stage": null;
  "PUT api/meeting/{}/participants/{}/stage": null;
  "PUT api/meeting/{}/participants/{}/stage-invitation": null;
  "POST api/meeting/{}/pause": MeetingStatusChange;
  "GET api/meeting/{}/planned-groups": PlannedGroupList;
  "PUT api/meeting/{}/planned-groups": null;
  "POST api/meeting/{}/planned-groups/use": null;
  "GET api/meeting/{}/platform": PlatformRoom | null;
  "DELETE api/meeting/{}/platform/documents/{}": null;
  "PUT api/meeting/{}/platform/documents/{}/deck": DocumentDeck;
  "GET api/meeting/{}/polls": MeetingPolls & { next_cursor?: string };
  "POST api/meeting/{}/polls": PollInfo | null;
  "GET api/meeting/{}/polls/export": PollExport;
  "DELETE api/meeting/{}/polls/{}": null;
  "GET api/meeting/{}/polls/{}": PollDetails;
  "PATCH api/meeting/{}/polls/{}": PollInfo | null;
  "DELETE api/meeting/{}/polls/{}/vote": PollInfo | null;
  "PUT api/meeting/{}/polls/{}/vote": PollInfo | null;
  "GET api/meeting/{}/preview": MeetingPreview;
  "GET api/meeting/{}/quality": QualitySummary[] & { next_cursor?: string };
  "GET api/meeting/{}/questions": MeetingQuestions & { next_cursor?: string };
  "POST api/meeting/{}/questions": QuestionInfo | null;
  "GET api/meeting/{}/questions/export": QuestionExport;
  "DELETE api/meeting/{}/questions/{}": null;
  "PATCH api/meeting/{}/questions/{}": QuestionInfo | null;
  "DELETE api/meeting/{}/questions/{}/vote": QuestionInfo | null;
  "PUT api/meeting/{}/questions/{}/vote": QuestionInfo | null;
  "POST api/meeting/{}/reactions": SentReaction;
  "GET api/meeting/{}/recordings": MeetingRecordings & { next_cursor?: string };
  "POST api/meeting/{}/recordings/consent": GivenConsent;
  "GET api/meeting/{}/recordings/consents": MeetingConsents & { next_cursor?: string };
  "GET api/meeting/{}/recordings/notice": RecordingNotice;
  "POST api/meeting/{}/recordings/pause": MeetingRecordings;
  "POST api/meeting/{}/recordings/resume": MeetingRecordings;
  "GET api/meeting/{}/recordings/search": RecordingSearch & { next_cursor?: string };
  "POST api/meeting/{}/recordings/start": StoredRecording | null;
  "POST api/meeting/{}/recordings/stop": MeetingRecordings;
  "DELETE api/meeting/{}/recordings/{}": null;
  "GET api/meeting/{}/recordings/{}": RecordingDetails;
  "PATCH api/meeting/{}/recordings/{}": StoredRecording | null;
  "PUT api/meeting/{}/recordings/{}/access": null;
  "GET api/meeting/{}/recordings/{}/playback": RecordingPlayback;
  "POST api/meeting/{}/recordings/{}/purge": StoredRecording | null;
  "DELETE api/meeting/{}/recordings/{}/share": null;
  "PUT api/meeting/{}/recordings/{}/share": RecordingShare;
  "DELETE api/meeting/{}/recordings/{}/summary": null;
  "GET api/meeting/{}/recordings/{}/summary": RecordingSummary;
  "PATCH api/meeting/{}/recordings/{}/summary": null;
  "POST api/meeting/{}/recordings/{}/summary": null;
  "GET api/meeting/{}/recordings/{}/transcript": Transcript;
  "POST api/meeting/{}/recordings/{}/transcript": null;
  "DELETE api/meeting/{}/recordings/{}/transcript/{}": null;
  "PATCH api/meeting/{}/recordings/{}/transcript/{}": null;
  "GET api/meeting/{}/registrations": RegistrationList & { next_cursor?: string };
  "PATCH api/meeting/{}/registrations": null;
  "POST api/meeting/{}/registrations": null;
  "POST api/meeting/{}/registrations/confirm": ConfirmedRegistration;
  "GET api/meeting/{}/registrations/export": RegistrationList;
  "POST api/meeting/{}/reopen": MeetingStatusChange;
  "POST api/meeting/{}/resume": MeetingStatusChange;
  "POST api/meeting/{}/search-users": UserSearchResult;
  "GET api/meeting/{}/slide-conversion": SlideConversion;
  "DELETE api/meeting/{}/spotlights": SpotlightList;
  "GET api/meeting/{}/spotlights": SpotlightList;
  "POST api/meeting/{}/start": StartedMeeting;
  "GET api/meeting/{}/stream": Streaming;
  "POST api/meeting/{}/stream/consent": StreamConsent;
  "DELETE api/meeting/{}/stream/link": Streaming;
  "PUT api/meeting/{}/stream/link": Streaming;
  "POST api/meeting/{}/stream/start": Streaming;
  "POST api/meeting/{}/stream/stop": Streaming;
  "POST api/meeting/{}/stream/targets": Streaming;
  "DELETE api/meeting/{}/stream/targets/{}": Streaming;
  "GET api/meeting/{}/telephone": MeetingTelephone;
  "POST api/meeting/{}/telephone/code": MeetingTelephone;
  "POST api/meeting/{}/transfer": TransferredMeeting;
  "GET api/meeting/{}/waiting-room": WaitingRoom;
  "POST api/meeting/{}/waiting-room/admit": AffectedParticipants;
  "POST api/meeting/{}/waiting-room/admit-all": AffectedParticipants;
  "POST api/meeting/{}/waiting-room/deny": AffectedParticipants;
  "DELETE api/meeting/{}/waiting-room/message": WaitingRoomNotice;
  "PUT api/meeting/{}/waiting-room/message": WaitingRoomNotice;
  "POST api/meeting/{}/waiting-room/move": AffectedParticipants;
  "GET api/meeting/{}/webrtc-config": WebrtcConfigReport;
  "GET api/meeting/{}/whiteboards": WhiteboardList;
  "POST api/meeting/{}/whiteboards": Whiteboard | null;
  "DELETE api/meeting/{}/whiteboards/{}": null;
  "GET api/meeting/{}/whiteboards/{}": Whiteboard;
  "PATCH api/meeting/{}/whiteboards/{}": Whiteboard | null;
  "GET api/meeting/{}/whiteboards/{}/slides": SlideList;
  "PUT api/meeting/{}/whiteboards/{}/slides/{}": Whiteboard | null;
  "GET api/nodes": NodeList;
  "GET api/nodes/relays": RelayList;
  "DELETE api/nodes/{}/drain": Node | null;
  "POST api/nodes/{}/drain": Node | null;
  "GET api/outbox": OutboxEntry[] & { next_cursor?: string };
  "POST api/outbox/retry": QueuedEmails;
  "GET api/people": UserSearchResult;
  "DELETE api/people/{}": Erasure;
  "GET api/people/{}/calls": PersonsCall[] & { next_cursor?: string };
  "GET api/people/{}/export": PersonalData;
  "GET api/policy": PolicyDetails;
  "PUT api/policy": PolicyDetails;
  "GET api/recordings": ListedRecording[] & { next_cursor?: string };
  "GET api/retention/preview": RetentionPreview;
  "GET api/secrets/unattributed": UnattributedSecret[];
  "GET api/streams": ListedStream[];
  "GET api/usage": TenantUsage;
  "GET api/usage/meetings": MeetingUsage[] & { next_cursor?: string };
  "GET api/usage/users": UserUsage[] & { next_cursor?: string };
  "GET api/users": TenantUsers & { next_cursor?: string };
  "POST api/users/{}/confirm": null;
  "POST api/users/{}/disable": Revocations;
  "POST api/users/{}/enable": null;
  "POST api/users/{}/link": LinkedUser;
  "POST api/users/{}/transfer": TransferredMeetings;
  "GET api/webhooks": Webhook[];
  "POST api/webhooks": WebhookWithSecret | null;
  "DELETE api/webhooks/{}": null;
  "GET api/webhooks/{}": Webhook;
  "PATCH api/webhooks/{}": Webhook | null;
  "GET api/webhooks/{}/deliveries": WebhookDelivery[] & { next_cursor?: string };
  "GET api/webhooks/{}/deliveries/{}": WebhookDeliveryDetails;
  "POST api/webhooks/{}/deliveries/{}/replay": QueuedDeliveries;
  "POST api/webhooks/{}/replay": QueuedDeliveries;
  "POST api/webhooks/{}/rotate-secret": WebhookWithSecret | null;
  "POST api/webhooks/{}/test": WebhookDelivery | null;
}

export interface Absence {
  left_at: string;
  returned_at: string;
}

/** An account on this cluster. */
export interface Account {
  created_at: string;
  email: string;
  name: string;
  user_id: string;
  /** `admin`, or a type that the tenant defines. */
  user_type: string | null;
}

export interface AddressList {
  /** The parts of the text that are not addresses. */
  invalid: string[];
  /** Each address once, in the order of the text. */
  people: NamedAddress[];
}

/** The participants that a request has changed. */
export interface AffectedParticipants {
  participant_ids: string[];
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

/** An API key, without its secret. */
export interface ApiKey {
  /** Present if the key can let an application's users in. */
  application?: string;
  created_at: string;
  created_by: string | null;
  expires_at: string | null;
  id: string;
  /** Present, and true, if this platform's links to recordings don't expire. */
  lasting_links?: boolean;
  lti?: LtiRegistration;
  name: string;
  /** Present, and true, for a platform's key from before cluster version 7 until an administrator sets `trust_user_ids` or `lti.host_roles`. Meanwhile user ids are not trusted, and the role `institution_instructor` does not host. */
  needs_decision?: boolean;
  /** Present for the key of a learning platform. */
  platform?: PlatformName;
  /** Present for a `bigbluebutton` platform: whether a `userID` lets its user skip the waiting room. */
  trust_user_ids?: boolean;
  /** The user that the key acts as. */
  user_id: string;
  user_type: string | null;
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
  /** Present, and `false`, only if attendees can't ask questions. */
  ask?: boolean;
  /** Present, and `false`, only if attendees can't ask questions anonymously. */
  ask_anonymously?: boolean;
  /** Present, and `false`, only if attendees can't turn on their cameras. */
  camera?: boolean;
  chat: boolean;
  draw: boolean;
  /** Present, and `false`, only if the shared notes are locked. */
  edit_notes?: boolean;
  /** Present, and `false`, only if attendees are muted when they join. */
  join_unmuted?: boolean;
  react: boolean;
  rename: boolean;
  /** Present, and `false`, only if attendees don't see each other, which makes the meeting a webinar. */
  see_attendees?: boolean;
  share_files: boolean;
  share_screen: boolean;
  unmute: boolean;
}

/** An entry of the audit trail. */
export interface AuditEntry {
  /** The id of another affected record, such as a user or an API key. */
  about: string | null;
  action: string;
  /** The IP address of the request. */
  address: string | null;
  /** The personal data of the user who performed the action has been erased. */
  forgotten: boolean;
  meeting_id: string | null;
  name: string | null;
  /** The affected participants. */
  participant_ids: string[];
  /** The user to whom meetings were handed over. */
  recipient?: string;
  revision: number;
  sequence: number;
  timestamp: string;
  /** The user who performed the action. */
  user_id: string | null;
}

export type Availability = 'operational' | 'unavailable';

/** The sum of sent and received bitrates, in Mbit/s. */
export interface BandwidthUsage {
  per_participant_avg: number;
  total_mbps: number;
}

export interface BarredNode {
  node_id: number;
  problem: string;
  until: string;
}

export interface BlockedList {
  participants: Participant[];
  total_count: number;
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

export interface BreakoutParticipant {
  name: string;
  participant_id: string;
  /** False if the participant is assigned to the room but is not in it. Only hosts and co-hosts see such entries. */
  present: boolean;
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
}

/** What attendees may do in a breakout room, even if they may not in the main room. */
export interface BreakoutPermissions {
  draw: boolean;
  /** Share a screen, and present slides. */
  share_screen: boolean;
}

export interface BreakoutRoom {
  id: string;
  name: string;
  participants: BreakoutParticipant[];
}

/** The breakout rooms of a meeting, and their settings. */
export interface BreakoutRoomList {
  /** People who join while the rooms are open are assigned to the emptiest room. */
  assign_latecomers: boolean;
  /** When the rooms close automatically. */
  closes_at: string | null;
  open: boolean;
  opened_at: string | null;
  /** Participants can enter any room, not only their assigned one. */
  participants_choose: boolean;
  /** Participants can return to the main room before the rooms close. */
  participants_may_return: boolean;
  rooms: BreakoutRoom[];
}

/** A participant's stay in a breakout room. */
export interface BreakoutVisit {
  entered_at: string;
  left_at: string | null;
  participant_id: string;
  participant_name: string;
  room_id: string;
  room_name: string;
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
}

export interface BreakoutVisitList {
  visits: BreakoutVisit[];
}

/** A user's calendar feed, without its URL. */
export interface CalendarFeed {
  /** When the current URL was created; `null` if there is none. */
  created_at: string | null;
  enabled: boolean;
}

export interface CaptionList {
  captions: CaptionInfo[];
}

export interface CaptionPermission {
  may_caption: boolean;
  participant_id: string;
}

/** Whether people can read the chat from before they joined.  - `visible`: Newcomers get the earlier messages. - `hidden`: Only hosts and co-hosts get the messages from before they joined. */
export type ChatHistory = 'visible' | 'hidden';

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
  /** Present, and `true`, if the video waits because nobody had asked for it before this request. */
  on_demand?: boolean;
  percent: number;
  /** Why it failed, or why it is still waiting. */
  problem: string | null;
  status: CompositionStatus;
}

export type CompositionStatus = 'none' | 'waiting' | 'composing' | 'ready' | 'failed';

/** A registration whose address is confirmed. */
export interface ConfirmedRegistration {
  email: string;
  /** The `invitation` for `POST …/join`. `null` unless the registration is approved, and for those who can sign in. */
  invitation: string | null;
  /** When they first came; `null` if they have not. */
  joined_at: string | null;
  /** The name that the person has typed. */
  name: string;
  registered_at: string;
  status: RegistrationStatus;
}

/** A rating of round-trip time and packet loss; `none` if nobody is connected. */
export type ConnectionQuality = 'excellent' | 'good' | 'fair' | 'poor' | 'none';

export type Connectivity = 'connected' | 'disconnected';

/** Who gave the consent: `program` if a client sent it when joining, otherwise `person`. */
export type ConsentGiver = 'person' | 'program';

/** A participant's answer to the request for consent to be recorded. */
export interface ConsentRecord {
  answered_at: string | null;
  /** The participant's answer; `null` if they have not answered. */
  consent: ConsentName | null;
  /** What may be sent to other servers; absent if nothing may. */
  external_processing?: ExternalProcessing;
  given_by: ConsentGiver | null;
  participant_id: string;
  participant_name: string;
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
}

/** An API key, without its secret. */
export interface CreatedApiKey {
  /** Present if the key can let an application's users in. */
  application?: string;
  created_at: string;
  created_by: string | null;
  expires_at: string | null;
  id: string;
  /** The secret to send as a bearer token, or BigBlueButton's shared secret; empty for LTI. It is shown only once. */
  key: string;
  /** Present, and true, if this platform's links to recordings don't expire. */
  lasting_links?: boolean;
  lti?: LtiRegistration;
  name: string;
  /** Present, and true, for a platform's key from before cluster version 7 until an administrator sets `trust_user_ids` or `lti.host_roles`. Meanwhile user ids are not trusted, and the role `institution_instructor` does not host. */
  needs_decision?: boolean;
  /** Present for the key of a learning platform. */
  platform?: PlatformName;
  /** Present for a `bigbluebutton` platform: whether a `userID` lets its user skip the waiting room. */
  trust_user_ids?: boolean;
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
  /** Present, and `false`, if joins don't create rooms. */
  auto_create?: boolean;
  created_at: string;
  /** What LiveKit calls the API key. */
  id: string;
  name: string;
  /** What LiveKit calls the API secret. It is shown only once. */
  secret: string;
}

/** The user that the request's token identifies. */
export interface CurrentUser {
  /** The language that the web client last reported. Emails use it while `language` is `null`. */
  browser_language?: string;
  /** The tenant. */
  campus_id: string;
  /** The version of the cluster's data. Features that need a later one are refused with `NOT_SUPPORTED_YET`. */
  cluster_version: number;
  email: string | null;
  /** Whether the user has an account on this cluster, and can change its name and password. */
  has_password: boolean;
  /** Present, and `true`, if the cluster has a telephone number, so that meetings can have `telephone_enabled`. */
  has_telephone?: boolean;
  /** The language of the web client; `null` follows the browser. */
  language: string | null;
  name: string | null;
  /** Present if the tenant has a policy. */
  policy?: OwnPolicy;
  /** The URL of a picture. */
  profile_image: string | null;
  /** Whether the cluster has a mail server, so that invitations are sent. */
  sends_mail: boolean;
  /** The IANA time zone in which times are shown; `null` follows the browser. */
  timezone: string | null;
  /** The addresses from SAML or LDAP that open no invitation until they are confirmed. Absent if there are none. */
  unconfirmed_emails?: string[];
  user_id: string;
  user_type: string | null;
}

export type DeliveryState = 'waiting' | 'accepted' | 'failed';

/** The rights that are denied to those without a listed role, of those that everyone has by default. */
export interface DeniedRights {
  guests: Right[];
  other_roles: Right[];
}

export interface Departure {
  left_at: string | null;
  participant_id: string;
}

/** How to join a meeting by telephone. */
export interface DialIn {
  /** Twelve digits, which the caller enters before `#`. They are the same for a whole series. */
  code: string;
  /** Never empty. */
  numbers: DialInNumber[];
}

export interface DialInNumber {
  /** Tells it from the other numbers, such as `Berlin`. May be empty. */
  label: string;
  number: string;
  /** A `tel:` URL that calls the number and enters the code. */
  url: string;
}

/** The whiteboard for the pages of a document. */
export interface DocumentDeck {
  id: string;
}

/** Whether a document can be downloaded. */
export type DocumentStatus = 'loading' | 'ready' | 'failed';

export interface DownloadLink {
  expires_at: string;
  /** The download URL, which works without a token. */
  url: string;
}

/** The delivery state of an email. */
export interface Email {
  attempts: number;
  created_at: string;
  /** Why the last attempt failed. */
  error: string | null;
  id: string;
  last_attempt_at: string | null;
  /** The meeting that the email is about; `null` for other emails. */
  meeting_id: string | null;
  next_attempt_at: string | null;
  status: EmailStatus;
  type: EmailType;
}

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

export type EmailType = 'invitation' | 'account_invitation' | 'reminder' | 'change' | 'cancellation' | 'password_reset' | 'webhook' | 'confirmation' | 'address_confirmation';

export interface Embedding {
  origins: string[];
}

export interface EmbeddingCheck {
  allowed: boolean;
}

export interface EnabledFeatures {
  audio: boolean;
  chat: boolean;
  recording: boolean;
  screen_share: boolean;
  speech_recognition: boolean;
  video: boolean;
}

export interface EndedMeeting {
  final_stats: FinalStatistics;
  id: string;
  /** The meeting's new status; `scheduled` if the meeting is recurring. */
  status: MeetingState;
}

/** The number of participants at each level of engagement. */
export interface Engagement {
  high_engagement: number;
  low_engagement: number;
  medium_engagement: number;
}

/** The result of erasing a person's data. */
export interface Erasure {
  /** Webhooks that the user created. */
  disabled_webhooks: Webhook[];
  forgotten_at: string;
  revision: number;
  /** Invitations that the user created. */
  revoked_invitations: Invitation[];
  /** API keys that the user created, or that acted as the user. */
  revoked_keys: ApiKey[];
  /** LiveKit keys that the user created. Absent if there are none. */
  revoked_livekit_keys?: LiveKitKey[];
  /** Recordings that the user had shared with anyone who has the link. Absent if there are none. */
  withdrawn_shares?: WithdrawnShare[];
}

/** A change in a meeting. Its `type` determines which optional fields are present. */
export interface Event {
  attributes?: Record<string, string>;
  breakout_room?: string;
  connected?: boolean;
  /** In `captions_added`. */
  count?: number;
  /** In `message_changed`. */
  deleted?: boolean;
  hand_raised_at?: string;
  meeting_id: string;
  /** In `message_sent`, `message_changed` and `message_reactions`. */
  message_id?: string;
  /** In `mute_asked`; false if the participant was asked to unmute. */
  muted?: boolean;
  /** In `participant_changed`, together with `role`, `connected`, `reconnecting`, `hand_raised_at`, `spotlighted_at`, `attributes` and `breakout_room`. */
  name?: string;
  /** In `participants_invited`. */
  names?: string[];
  /** In `participant_changed`, `participant_left`, `participant_removed`, `message_sent` and `mute_asked`. */
  participant_id?: string;
  /** In `poll_changed`. */
  poll_id?: string;
  /** In `question_changed`. */
  question_id?: string;
  /** In `reactions`. */
  reactions?: EventReaction[];
  /** In `participant_removed`. */
  reason?: string;
  reconnecting?: boolean;
  revision: number;
  role?: RoleName;
  /** In `audience_changed`: the number of viewers. */
  size?: number;
  /** In `mute_asked`. */
  source?: SourceName;
  spotlighted_at?: string;
  /** In `meeting_changed`; `null` in `meeting_deleted`. */
  status?: MeetingState;
  type: EventType;
  /** In `participant_changed`: present, and `true`, for a guest. */
  unverified?: boolean;
}

export interface EventList {
  events: Event[];
  /** The revision to pass as `since` to get the following events. */
  next_since: number;
}

export interface EventReaction {
  count: number;
  /** The sender; `null` if many people reacted simultaneously. */
  participant_id: string | null;
  /** An emoji. */
  reaction: string;
}

export type EventType = 'meeting_changed' | 'meeting_deleted' | 'participant_changed' | 'participant_left' | 'participant_removed' | 'participants_invited' | 'audience_changed' | 'message_sent' | 'message_changed' | 'message_reactions' | 'waiting_room_changed' | 'mute_asked' | 'reactions' | 'poll_changed' | 'question_changed' | 'whiteboards_changed' | 'notes_changed' | 'breakout_rooms_changed' | 'consents_changed' | 'recordings_changed' | 'stream_changed' | 'live_captions_changed' | 'captions_added' | 'captions_changed';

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

/** The person's attendance of one occurrence. */
export interface ExportedAttendance {
  attended_seconds: number;
  /** The time with the camera on; `null` if it is not known. */
  camera_seconds: number | null;
  meeting_id: string;
  /** The number of public chat messages; `null` if it is not known. */
  messages: number | null;
  /** The time with the microphone on; `null` if it is not known. */
  microphone_seconds: number | null;
  /** The start of the occurrence. */
  started_at: string;
  /** Each join and leave, oldest first; empty if they were absent. */
  visits: Visit[];
}

export interface ExportedCaption {
  end: string;
  language: string | null;
  meeting_id: string;
  start: string;
  text: string;
}

/** An answer to the request for consent to be recorded. */
export interface ExportedConsent {
  agreed: boolean;
  answered_at: string;
  /** What may be sent to other servers; absent if nothing may. */
  external_processing?: ExternalProcessing;
  meeting_id: string;
}

export interface ExportedDrawing {
  /** An Excalidraw element. */
  element: object;
  meeting_id: string;
  whiteboard_id: string;
}

/** A group that a host has prepared for the person. */
export interface ExportedGroup {
  meeting_id: string;
  name: string;
  planned_for: string;
}

/** A record with the id of its meeting. */
export interface ExportedMessage {
  deleted_by: DeletedBy | null;
  edited_at: string | null;
  files: FileInfo[];
  id: string;
  meeting_id: string;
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
  /** Present, and `true`, if the recipient is a guest. */
  to_unverified?: boolean;
  type: 'text';
  /** Present, and `true`, if the sender is a guest. */
  unverified?: boolean;
}

export interface ExportedNotes {
  /** The links that they have set. */
  links: string[];
  meeting_id: string;
  notes_id: string;
  /** What the person has typed, in the order of typing, including what was deleted later. */
  text: string;
}

/** A person's quality history in one meeting, for the export of their data. */
export interface ExportedQuality {
  meeting_id: string;
  moves: NodeMove[];
  periods: QualityPeriod[];
}

/** A record with the id of its meeting. */
export interface ExportedQuestionInfo {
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
  meeting_id: string;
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

export interface ExportedReactions {
  meeting_id: string;
  message_id: string;
  /** The emojis with which the person reacted. */
  reactions: string[];
}

/** A registration in the export of a person's data. */
export interface ExportedRegistration {
  email: string;
  /** When they first came; `null` if they have not. */
  joined_at: string | null;
  meeting_id: string;
  /** The name that the person has typed. */
  name: string;
  registered_at: string;
  status: RegistrationStatus;
}

/** A record with the id of its meeting. */
export interface ExportedSharedFile {
  /** The id of the file. */
  id: string;
  /** The file's media type as declared by the sender, such as `image/png`. */
  media_type: string;
  meeting_id: string;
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
  /** Present, and `true`, if a guest uploaded the file. */
  unverified?: boolean;
  uploaded_at: string;
}

/** A stay in a breakout room. */
export interface ExportedVisit {
  entered_at: string;
  left_at: string | null;
  meeting_id: string;
  /** The room's name. */
  name: string;
  room_id: string;
}

export interface ExportedVote {
  /** The texts of the chosen options. */
  choices: string[];
  meeting_id: string;
  poll_id: string;
  question: string;
}

/** `text`: a person's lines of the transcript and their name, for a summary. `speech`: also their recorded speech, for a transcript. */
export type ExternalProcessing = 'text' | 'speech';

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

export interface FileList {
  files: SharedFile[];
  /** The meeting's remaining storage; `null` if it is unlimited. */
  free_bytes: number | null;
  /** The size limit for the next upload. */
  max_file_bytes: number;
}

export interface FinalStatistics {
  duration_minutes: number;
  /** The highest number of simultaneously connected participants. */
  max_participants: number;
  /** The player page of the latest recording. */
  recording_url: string | null;
  total_chat_messages: number;
}

export interface FinishedSignIn {
  /** The session's lifetime in seconds. */
  expires_in: number;
  name: string | null;
  /** The `next` of the request that started the sign-in. */
  next: string;
}

/** A recording with matches. */
export interface FoundRecording {
  /** It has more than the 100 matches that are listed. */
  has_more_matches: boolean;
  id: string;
  /** In the order of time. A slide is listed for its first showing. */
  matches: RecordingMatch[];
  page_url: string;
  /** Where the player's clock shows 0:00, in milliseconds since the start of the recording. */
  start_ms: number;
  started_at: string;
  title: string | null;
}

export interface GivenConsent {
  consent: ConsentName;
}

export type HealthStatus = 'healthy' | 'degraded';

/** An occurrence that has ended. */
export interface HeldOccurrence {
  /** The sum of the times that they attended; `null` unless the caller is a host or co-host. */
  attended_seconds: number | null;
  ended_at: string;
  /** Present, and `true`, if only hosts or a backstage were there, and nothing was recorded or streamed. */
  is_preparation?: boolean;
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

/** A column of an imported file. */
export interface ImportColumn {
  field: ImportField;
  /** The heading, or else the first value. Empty if the whole column is. */
  label: string;
}

/** What a column of an imported file contains. `status`: whether the person's account is in use. */
export type ImportField = 'email' | 'name' | 'first_name' | 'last_name' | 'role' | 'status' | 'ignored';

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

export interface InvitationLink {
  /** The secret in the link, for `invitation` in `POST …/join`; `null` if the meeting has no password. */
  invitation: string | null;
  /** The link to the meeting. Its fragment bypasses the password, if there is one. */
  url: string;
}

/** What an invitation says about the invited person. */
export interface InvitationPreview {
  email: string | null;
  expires_at: string;
  /** Present, and `true`, if the account gets `name`, because its role lacks the right `rename_self`. */
  keeps_name?: boolean;
  name: string | null;
}

export interface Invitee {
  email: string | null;
  /** The user id or email address that names this person in `participants` and `co_hosts`. */
  id: string;
  /** Empty if the name is unknown. */
  name: string;
  /** Absent while they have no participant record. */
  participant_id?: string;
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

/** The backlog of one kind of background job. */
export interface JobQueue {
  /** The nodes that take no jobs of this queue for a while. Empty without `all_tenants`. */
  barred_nodes: BarredNode[];
  /** The jobs that were given up, and can be retried. */
  failed: number;
  /** When the oldest waiting job entered the queue. */
  oldest_at: string | null;
  /** Why a job is held up or has failed. */
  problem: string | null;
  /** Its name, such as `composites`. Later versions can have more queues. */
  queue: string;
  /** How many of those are held up by a failed attempt. */
  retrying: number;
  /** The jobs that are waiting or running. */
  waiting: number;
}

export interface JoinLink {
  expires_at: string;
  participant_id: string;
  /** The secret of `url`. It works as a user token in this meeting. */
  token: string;
  /** The page to open or to embed. It signs in anyone who has it as this user. */
  url: string;
  /** The user's id in attendance, webhooks, exports and erasure. */
  user_id: string;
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

export interface KnownRole {
  /** In lower case. */
  role: string;
  users: number;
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

export interface LinkSession {
  expires_at: string;
  name: string;
  participant_id: string;
  return_url: string | null;
  /** A user token for this meeting. */
  token: string;
}

/** The user who continues. */
export interface LinkedUser {
  user_id: string;
}

/** An API key in a list, with the names of the users that it refers to. */
export interface ListedApiKey {
  /** Present if the key can let an application's users in. */
  application?: string;
  created_at: string;
  created_by: string | null;
  creator_name: string | null;
  expires_at: string | null;
  id: string;
  /** Present, and true, if this platform's links to recordings don't expire. */
  lasting_links?: boolean;
  lti?: LtiRegistration;
  name: string;
  /** Present, and true, for a platform's key from before cluster version 7 until an administrator sets `trust_user_ids` or `lti.host_roles`. Meanwhile user ids are not trusted, and the role `institution_instructor` does not host. */
  needs_decision?: boolean;
  /** Present for the key of a learning platform. */
  platform?: PlatformName;
  /** Present for a `bigbluebutton` platform: whether a `userID` lets its user skip the waiting room. */
  trust_user_ids?: boolean;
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
  /** The user to whom meetings were handed over. */
  recipient?: string;
  /** The name of the user in `recipient`, while they exist. */
  recipient_name?: string;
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
  /** Without its cuts. */
  duration_seconds: number;
  id: string;
  /** The caller may see it only because a host has shared it. */
  is_shared_with_me: boolean;
  meeting: AgendaMeeting;
  /** The recorded breakout room; `null` for the main room. */
  room_name: string | null;
  started_at: string;
  status: RecordingState;
  /** The title that a host has given it. */
  title: string | null;
  type: RecordingType;
}

/** A running stream, without its watch link and stream keys. */
export interface ListedStream {
  /** Whether the meeting has a watch link. */
  has_link: boolean;
  id: string;
  meeting_id: string;
  meeting_name: string;
  started_at: string;
  /** `null` for an anonymous guest. */
  started_by: string | null;
  started_by_name: string | null;
  /** The RTMP servers. */
  targets: string[];
}

/** A key for LiveKit's SDKs. */
export interface LiveKitKey {
  /** Present, and `false`, if joins don't create rooms. */
  auto_create?: boolean;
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

/** The current statistics of a meeting. Before it starts, all values are 0 or `none`. */
export interface LiveStatistics {
  active_speakers: number;
  /** The number of viewers. */
  audience_count: number;
  bandwidth_usage: BandwidthUsage;
  chat_messages: number;
  current_participants: number;
  duration_minutes: number;
  quality_metrics: QualityMetrics;
  recording_active: boolean;
  screen_sharing: boolean;
  status: MeetingState;
}

export interface LiveStatisticsReport {
  live_stats: LiveStatistics;
}

/** A meeting setting that a policy can lock. */
export type LockableSetting = 'waiting_room_enabled' | 'guests_allowed' | 'private_chat' | 'chat_history' | 'recording_access' | 'recording_enabled' | 'max_participants' | 'attendee_permissions.share_screen' | 'attendee_permissions.chat' | 'attendee_permissions.unmute' | 'attendee_permissions.rename' | 'attendee_permissions.react' | 'attendee_permissions.share_files' | 'attendee_permissions.draw' | 'attendee_permissions.camera' | 'attendee_permissions.join_unmuted' | 'attendee_permissions.see_attendees' | 'attendee_permissions.ask' | 'attendee_permissions.ask_anonymously' | 'attendee_permissions.edit_notes';

/** A platform that launches Plenary with LTI 1.3. While a dynamic registration is pending, all its texts are empty. */
export interface LtiRegistration {
  authorization_url: string;
  client_id: string;
  deployment_ids: string[];
  /** The roles that host. Absent in registrations of version 0.5, in which only `membership#Instructor` does. */
  host_roles?: LtiRole[];
  issuer: string;
  jwks_url: string;
}

/** A role in a launch that can make its user a host. Those in the institution count only for a user who has no role in the course. */
export type LtiRole = 'instructor' | 'teaching_assistant' | 'content_developer' | 'administrator' | 'institution_instructor' | 'institution_administrator';

export type MediaKind = 'audio' | 'video';

/** The media that a participant is currently sending. */
export interface MediaStatus {
  audio: boolean;
  screen_share: boolean;
  video: boolean;
}

/** How media travels between a client and its node.  - `turn`: The built-in TURN server, over TLS. */
export type MediaTransport = 'udp' | 'tcp' | 'turn';

export interface MediaWorkers {
  /** The number of workers that respond. */
  active: number;
  /** The CPU usage of each active worker, in percent of one core. */
  load_distribution: number[];
  /** The number of workers configured on the nodes that are up. */
  total: number;
}

/** A meeting. Its password is never included. */
export interface Meeting {
  attendee_permissions: AttendeePermissions;
  /** Absent while both are `false`. */
  breakout_permissions?: BreakoutPermissions;
  /** The tenant. */
  campus_id: string;
  /** Absent while it is `visible`. */
  chat_history?: ChatHistory;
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
  /** Present, and `true`, for a visit to a personal room, which can't be reopened. */
  is_personal?: boolean;
  /** The page of the call. Present in the response that creates the meeting. */
  join_url?: string;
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
  /** Absent while it is `everyone`. */
  private_chat?: PrivateChat;
  /** Absent while it is `tracks`. */
  recording_access?: RecordingAccess;
  recording_config: RecordingConfig;
  recurrence: Recurrence | null;
  /** Everyone except hosts and co-hosts waits until a host admits them. */
  require_host_approval: boolean;
  started_at: string | null;
  status: MeetingState;
  /** Present if the settings let people join by telephone. Webhook events and data exports don't have it. */
  telephone?: DialIn;
  /** Absent while it is `false`. */
  telephone_enabled?: boolean;
  updated_at: string;
  /** People without an invitation wait until a host admits them. */
  waiting_room_enabled: boolean;
  /** Absent while all of them are off. */
  webinar?: WebinarSettings;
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

export interface MeetingActivity {
  /** The number of viewers. */
  audience_count: number;
  duration_minutes: number;
  /** The number of connected participants. */
  participant_count: number;
  peak_participants: number;
  start_time: string | null;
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

export interface MeetingConsents {
  consents: ConsentRecord[];
}

/** The settings that a new meeting begins with. */
export interface MeetingDefaults {
  /** Absent while attendees may do everything. */
  attendee_permissions?: AttendeePermissions;
  chat_history: ChatHistory;
  /** `true` applies only to meetings that a password or a waiting room protects. */
  guests_allowed: boolean;
  /** The participant limit. Absent if the policy sets none. */
  max_participants?: number;
  private_chat: PrivateChat;
  recording_access: RecordingAccess;
  recording_enabled: boolean;
  /** Present, and `true`, if people can join by telephone. It has no lock: deny the right `admit_callers` instead. */
  telephone_enabled?: boolean;
  waiting_room_enabled: boolean;
}

/** A meeting with its live statistics. */
export interface MeetingDetails {
  attendee_permissions: AttendeePermissions;
  /** Absent while both are `false`. */
  breakout_permissions?: BreakoutPermissions;
  /** The tenant. */
  campus_id: string;
  /** Absent while it is `visible`. */
  chat_history?: ChatHistory;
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
  /** Present, and `true`, for a visit to a personal room, which can't be reopened. */
  is_personal?: boolean;
  /** The page of the call. Present in the response that creates the meeting. */
  join_url?: string;
  live_stats: RatedMeetingActivity;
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
  /** Absent while it is `everyone`. */
  private_chat?: PrivateChat;
  /** Absent while it is `tracks`. */
  recording_access?: RecordingAccess;
  recording_config: RecordingConfig;
  recurrence: Recurrence | null;
  /** Everyone except hosts and co-hosts waits until a host admits them. */
  require_host_approval: boolean;
  started_at: string | null;
  status: MeetingState;
  /** Present if the settings let people join by telephone. Webhook events and data exports don't have it. */
  telephone?: DialIn;
  /** Absent while it is `false`. */
  telephone_enabled?: boolean;
  updated_at: string;
  /** People without an invitation wait until a host admits them. */
  waiting_room_enabled: boolean;
  /** Absent while all of them are off. */
  webinar?: WebinarSettings;
}

/** The application's own metadata, plus the server's `webrtc_config`. */
export interface MeetingMetadata {
  webrtc_config: RouterConfig;
}

export interface MeetingPolls {
  polls: PollInfo[];
}

export interface MeetingPreview {
  /** Present if the caller can't choose a name, and joins under this one. */
  account_name?: string;
  /** The short code to pass on. For a visit to a personal room, it is the room's code. */
  code: string;
  /** The attendee permissions that the caller would lack. With `see_attendees`, they join a webinar as an attendee. */
  denied?: PermissionName[];
  /** The meeting is end-to-end encrypted: the caller needs its key or passphrase, which the server does not have. */
  e2ee: boolean;
  end_time: string | null;
  has_ended: boolean;
  /** The name of the meeting's creator. */
  host_name: string | null;
  /** Present, and `true`, if a host has blocked the caller, or the participant of their rejoin token. */
  is_blocked?: boolean;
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
  /** The name under which the owner of a personal link has registered. */
  registered_name?: string;
  /** Present if the caller can't join without registering. */
  registration?: RegistrationNotice;
  /** The request had a user token or the web client's cookie. */
  signed_in: boolean;
  /** The planned start; for a series, that of the current or the next occurrence. */
  start_time: string | null;
  /** Present, and `true`, while the meeting is streamed. Only those who agree are in the stream. */
  streaming?: boolean;
}

export interface MeetingQuestions {
  /** Whether participants can ask questions. */
  enabled: boolean;
  questions: QuestionInfo[];
}

export interface MeetingRecordings {
  /** In the list: the caller's participant id if they are in one of the meeting's recordings, even one that they can't see. They can erase themselves with it. */
  recorded_as?: string;
  recordings: StoredRecording[];
}

export interface MeetingStatusChange {
  id: string;
  status: MeetingState;
}

export interface MeetingTelephone {
  /** Only for those who may set `telephone_enabled`. */
  availability?: TelephoneAvailability;
  /** `null` unless the meeting's settings let people join by telephone. */
  telephone: DialIn | null;
}

export type MeetingType = 'instant' | 'scheduled' | 'recurring';

export interface MeetingUsage {
  /** The size of participants, chat, polls, whiteboards and all other records, including archives. */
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
  /** Present, and `true`, if the recipient is a guest. */
  to_unverified?: boolean;
  type: 'text';
  /** Present, and `true`, if the sender is a guest. */
  unverified?: boolean;
}

export interface MessageList {
  /** Present if earlier occurrences could not be read, and are missing from the messages and their total. That takes `partial`, or a `since` or `from` that is later than those occurrences. */
  is_partial?: boolean;
  messages: Message[];
  /** The current revision. Pass it as `since` to get later changes. */
  revision: number;
  /** The number of messages that the caller can read. */
  total_messages: number;
}

/** Why a recorded part cannot be played. `lost`: it could not be stored, or the nodes that stored it have left the cluster. `unavailable`: those nodes are offline, and the part is added when they return. */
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
  /** Present, and `true`, if the voter is a guest. */
  unverified?: boolean;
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

export interface NodeList {
  nodes: Node[];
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

/** A line of the notes. */
export interface NotesLine {
  kind: NotesLineKind;
  spans: NotesSpan[];
}

/** What a line is. */
export type NotesLineKind = 'paragraph' | 'heading1' | 'heading2' | 'heading3' | 'bullet' | 'numbered';

export interface NotesList {
  /** Oldest first. */
  notes: NotesInfo[];
}

/** A part of a line that has one format. */
export interface NotesSpan {
  bold?: boolean;
  italic?: boolean;
  /** An `http`, `https` or `mailto` URL. */
  link?: string;
  text: string;
}

/** Shared notes with their text. */
export interface NotesView {
  /** When the notes were first opened, as an RFC 3339 time in UTC. */
  created_at: string;
  /** The id of the notes. */
  id: string;
  /** The lines that are not empty. */
  lines: NotesLine[];
  /** The id of the breakout room. Absent for the main room. */
  room?: string;
  /** The name of the breakout room. */
  room_name?: string;
  /** The notes are on the stage of their room. */
  shown?: boolean;
}

export interface Occurrence {
  end_time: string | null;
  /** The start time, which identifies the occurrence in paths. */
  id: string;
  start_time: string;
}

export interface OccurrenceList {
  occurrences: Occurrence[];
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
  /** The email's content, without personal links and telephone codes; `null` if its meeting or webhook no longer exists. */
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
  /** The participant has a session, which a join would replace. */
  is_connected?: boolean;
  /** The participant is connected, or has lost their connection a moment ago. */
  is_in_call?: boolean;
  /** The participant may not rename themselves, so a join keeps `name`. */
  keeps_name?: boolean;
  /** The caller can also join with `second_device`. */
  may_add_device?: boolean;
  name: string;
  /** A host has removed the participant, so a page should not rejoin automatically. */
  was_removed?: boolean;
}

/** What a policy means for one person. */
export interface OwnPolicy {
  /** Whether attendance and analytics have engagement scores. */
  engagement_scores: boolean;
  /** The time without `POST /api/auth/activity` after which a sign-in expires. */
  idle_minutes: number | null;
  /** The defaults that they can't loosen. Locks that rule out no value are left out. */
  locked: LockableSetting[];
  /** The settings that their new meetings begin with. */
  meeting_defaults: MeetingDefaults;
  rights: Right[];
}

/** A member of a meeting. Guests and callers with a room token do not see the user ids and email addresses of others. */
export interface Participant {
  added_at: string;
  email: string | null;
  id: string;
  /** When the participant joined. Equal to `added_at` until then. */
  joined_at: string;
  left_at: string | null;
  media_status: MediaStatus;
  name: string;
  /** Present for an encoder or a player: the user whose token it has joined with. */
  owner_id?: string;
  role: RoleName;
  /** Present while the participant is invited on a webinar's stage, or has accepted that. */
  stage?: StageName;
  status: ParticipantState;
  /** Present, and `true`, for a person who has joined by telephone. */
  telephone?: boolean;
  /** Present, and `true`, for a guest: neither the organisation nor an application vouches for the name. */
  unverified?: boolean;
  /** The user id; empty for guests. For people invited by email, this holds their address until they join. */
  user_id: string;
}

export interface ParticipantAddition {
  added_participants: Participant[];
  /** The number of emails created. Without a mail server, they stay in `/api/outbox`. */
  invitations_sent: number;
  /** The number of connected participants who were notified. */
  notifications_sent: number;
}

export interface ParticipantAttributes {
  /** Values that applications have attached to the participant, by name. */
  attributes: Record<string, string>;
}

export interface ParticipantList {
  /** The number of viewers, who are not listed. */
  audience_count: number;
  connected_count: number;
  max_participants: number;
  participants: Participant[];
  /** The total number of participants across all pages. */
  total_count: number;
}

export interface ParticipantRemoval {
  remaining_count: number;
  /** Participant ids, and the user ids or email addresses of revoked invitations. */
  removed_participants: string[];
}

export type ParticipantState = 'invited' | 'joining' | 'connected' | 'reconnecting' | 'left' | 'removed' | 'waiting';

/** The person's participant record in one meeting. */
export interface Participation {
  absences: Absence[];
  added_at: string;
  attributes: Record<string, string>;
  email: string | null;
  id: string;
  /** When the participant joined. Equal to `added_at` until then. */
  joined_at: string;
  left_at: string | null;
  media_status: MediaStatus;
  meeting_id: string;
  name: string;
  /** Present for an encoder or a player: the user whose token it has joined with. */
  owner_id?: string;
  role: RoleName;
  /** Present while the participant is invited on a webinar's stage, or has accepted that. */
  stage?: StageName;
  status: ParticipantState;
  /** Present, and `true`, for a person who has joined by telephone. */
  telephone?: boolean;
  /** Present, and `true`, for a guest: neither the organisation nor an application vouches for the name. */
  unverified?: boolean;
  /** The user id; empty for guests. For people invited by email, this holds their address until they join. */
  user_id: string;
}

/** An occurrence that was held. */
export interface PastOccurrence {
  ended_at: string;
  /** Present, and `true`, if only hosts or a backstage were there, and nothing was recorded or streamed. */
  is_preparation?: boolean;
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
  /** The engagement score from 0 to 100; `null` if they were absent, their activity is not known, or the policy turns scores off. */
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
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
  /** `null` for people without an account. */
  user_id: string | null;
  /** Each join and leave, oldest first; empty if they were absent. */
  visits: Visit[];
}

export interface PersonInSeries {
  /** The number of dates that they missed while they were invited. */
  absent: number;
  /** The number of dates that they attended. */
  attended: number;
  email: string | null;
  /** The name, or else the email address or the user id. */
  name: string;
  /** `null` for an invitee without a participant record. */
  participant_id: string | null;
  role: RoleName;
  /** For each of `dates`: the seconds that they attended, which are at least 1; 0 if they were absent; or `null` if they were not expected. */
  seconds: number[];
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
  /** `null` for people without an account. */
  user_id: string | null;
}

/** All data about a person. An administrator's export excludes private messages. */
export interface PersonalData {
  account: Account | null;
  /** The person's entries in the audit trail. */
  actions: AuditEntry[];
  /** The person's times and activity in each occurrence that has ended. */
  attendance: ExportedAttendance[];
  breakout_rooms: ExportedVisit[];
  calendar_feed: CalendarFeed;
  captions: ExportedCaption[];
  consents: ExportedConsent[];
  drawings: ExportedDrawing[];
  files: ExportedSharedFile[];
  /** Absent if the person has never changed their name. */
  former_names?: string[];
  /** The ids that were linked to this one. Absent if there are none. */
  former_users?: UserData[];
  /** The meetings that the person has removed from their agenda. */
  hidden_meetings: string[];
  /** The invitations to create an account that the person has not accepted. */
  invitations: Invitation[];
  /** Present if nothing is stored under this id or address. The person may have another, which a search of users finds. */
  is_unknown?: boolean;
  keys: ApiKey[];
  mails: Email[];
  meetings_created: Meeting[];
  message_reactions: ExportedReactions[];
  messages: ExportedMessage[];
  notes: ExportedNotes[];
  /** Secondary addresses from the identity provider. Absent if there are none. */
  other_emails?: string[];
  participations: Participation[];
  person: User | null;
  personal_room_code: string | null;
  planned_groups: ExportedGroup[];
  profile: Profile | null;
  /** The measurements of the person's connections. */
  quality: ExportedQuality[];
  /** The questions that the person asked or answered. */
  questions: ExportedQuestionInfo[];
  /** The registrations that wait for approval or were declined. Absent if there are none. */
  registration_requests?: ExportedRegistration[];
  /** The approved registrations. The others are in `registration_requests`, since they have no participant record. */
  registrations: ExportedRegistration[];
  user_id: string;
  /** The person's votes, except in anonymous polls. */
  votes: ExportedVote[];
}

/** A user's room with a permanent link. Each visit to it is a meeting of its own. */
export interface PersonalRoom {
  code: string;
  /** The meeting of the current visit; `null` between visits. */
  meeting_id: string | null;
  /** The permanent link. */
  url: string;
}

/** An occurrence that a person has attended or hosted. */
export interface PersonsCall {
  /** `null` while it is live. */
  ended_at: string | null;
  meeting_id: string;
  meeting_name: string;
  started_at: string;
}

export interface PlannedGroup {
  name: string;
  participants: string[];
  /** The start of the occurrence. */
  planned_for: string;
}

export interface PlannedGroupList {
  /** The groups of a date are in the order in which they were sent. */
  groups: PlannedGroup[];
}

/** A PDF, picture or office document from a learning platform. */
export interface PlatformDocument {
  /** The whiteboard for its pages, which may not exist yet. */
  deck: string;
  /** The platform wants the attendees to get the file. */
  downloadable: boolean;
  /** Why it has failed. */
  error: string | null;
  id: string;
  name: string;
  status: DocumentStatus;
}

/** The protocol of a learning platform. */
export type PlatformName = 'bigbluebutton' | 'lti';

/** What a learning platform has sent for a running meeting. The lists are empty except for hosts and co-hosts. */
export interface PlatformRoom {
  /** The documents that have not been turned into slides, beginning with the one to show. */
  documents: PlatformDocument[];
  /** The parameters that the platform has set and that are not in force. */
  unsupported: string[];
  /** Text with the formatting of the chat. For hosts and co-hosts, it includes the platform's message to them. */
  welcome: string | null;
}

/** The video of a camera or screen while it is shown. It begins at a keyframe, and time 0 in its file is `start_ms`. */
export interface PlaybackClip {
  codec: RecordedTrackCodec;
  end_ms: number;
  media_type: string;
  name: string;
  participant_id: string;
  source: SourceName;
  start_ms: number;
}

export interface PlaybackPerson {
  participant_id: string;
  participant_name: string | null;
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
}

/** A time range with one layout. A screen or a whiteboard is shown larger than the speaker. */
export interface PlaybackScene {
  end_ms: number;
  /** Whose screen is shown. */
  screen: PlaybackPerson | null;
  speaker: PlaybackPerson | null;
  start_ms: number;
  /** A position in `whiteboards`, counted from 0. */
  whiteboard: number | null;
}

/** A time range in which a slide is shown. */
export interface PlaybackSlide {
  end_ms: number;
  page: number;
  /** The name of its image; `null` if that was not recorded. */
  picture: string | null;
  start_ms: number;
  text: string;
  /** The first line of `text`. */
  title: string;
  /** A position in `whiteboards`, counted from 0. */
  whiteboard: number;
}

/** Everyone's mixed sound, as Opus in WebM. */
export interface PlaybackSound {
  /** The time ranges that the file contains, played consecutively. */
  active: RecordedSpan[];
  name: string;
}

export interface PlaybackWhiteboard {
  /** A timeline of the drawings that are in view, without the slides under them; `null` if nothing was drawn. */
  name: string | null;
}

/** The rules of a tenant. */
export interface Policy {
  denied_rights?: DeniedRights;
  /** The email domains of the organisation, in lower case. */
  domains: string[];
  /** Whether attendance and analytics have engagement scores. */
  engagement_scores: boolean;
  /** The rights of people without an account. */
  guests: Right[];
  /** The time without activity after which a sign-in expires. */
  idle_minutes: number | null;
  /** Whether a list of rights denies `search_users`, `erase_self` and `rename_self` by leaving them out. Beside `denied_rights`, only a list that has one of them does. */
  lists_account_rights?: boolean;
  /** The defaults that hosts can't loosen. */
  locked: LockableSetting[];
  meeting_defaults: MeetingDefaults;
  /** The rights of users whose role is absent or not listed. */
  other_roles: Right[];
  retention: RetentionDays;
  /** Sorted by role. Administrators have every right. */
  roles: RoleRights[];
}

/** The policy of a tenant, and what an administrator needs to change it. */
export interface PolicyDetails {
  /** Whether an administrator has saved a policy. Until then, `policy` is the preset `open`. */
  chosen: boolean;
  /** The 100 most frequent roles of the tenant's users and imported users, without `admin` and `guest`. */
  known_roles: KnownRole[];
  policy: Policy;
  /** The preset that the policy equals, apart from `domains` and `retention`. */
  preset: Preset | null;
  presets: Presets;
  retention_limits: RetentionLimits;
}

/** A poll with its individual votes. */
export interface PollDetails {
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
  /** The individual votes. Included only for hosts and co-hosts, and never for anonymous polls. */
  votes?: NamedVote[];
}

export interface PollExport {
  polls: PollDetails[];
}

/** A ready-made policy.  - `open`: As without a policy: no limits, except that guests can't stream. - `school`: Only staff hold meetings. - `confidential`: No recordings, and a waiting room in every meeting. */
export type Preset = 'open' | 'school' | 'confidential';

export interface Presets {
  confidential: Policy;
  open: Policy;
  school: Policy;
}

/** Who can exchange private messages.  - `everyone`: Any two participants. - `hosts`: The sender or the recipient must be a host or co-host. */
export type PrivateChat = 'everyone' | 'hosts';

/** A user's preferences, and where they sign in. */
export interface Profile {
  /** The language that the web client last reported. */
  browser_language?: string;
  /** The identity provider of the latest single sign-on. */
  issuer: string | null;
  language: string | null;
  timezone: string | null;
  /** The addresses from that provider that are not confirmed. Absent if there are none. */
  unconfirmed_emails?: string[];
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
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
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

/** Median values over all sessions. */
export interface QualityMetrics {
  /** The video height, such as `720p`, or `none` if there is no video. */
  average_video_quality: string;
  connection_quality: ConnectionQuality;
  /** The round-trip time. */
  latency_ms: number;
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

/** A measurement that is bad enough for people to notice.  - `overload`: The media worker that serves the participant is overloaded. - `uplink_loss`: Packets from the participant are lost. - `uplink_freezes`: The video from the participant's camera freezes. - `downlink_loss`: Packets to the participant are lost. - `low_bandwidth`: Video for the participant is paused, because their downlink is too slow. - `high_delay`: The round-trip time is too long for a conversation. - `relay_loss`: Speech from other nodes is missing or late when it reaches the participant's node. */
export type QualityProblem = 'overload' | 'uplink_loss' | 'uplink_freezes' | 'downlink_loss' | 'low_bandwidth' | 'high_delay' | 'relay_loss';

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
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
  /** The media worker on that node. */
  worker: number | null;
}

/** The symptom that a finding is about.  - `overload`: The media worker was overloaded. - `uplink_loss`: Packets to the node were lost. - `uplink_freezes`: The video from a camera stopped before it reached its node. - `downlink_loss`: Packets from the node were lost. - `low_bandwidth`: Video was paused, because the downlink was too slow. - `high_delay`: The round-trip time was long. - `relay_freezes`: The video of others stopped on its way through the cluster. - `relay_loss`: The speech of others was lost on its way through the cluster. */
export type QualitySymptom = 'overload' | 'uplink_loss' | 'uplink_freezes' | 'downlink_loss' | 'low_bandwidth' | 'high_delay' | 'relay_freezes' | 'relay_loss';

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

export interface QuestionExport {
  questions: QuestionInfo[];
}

export interface QueuedDeliveries {
  /** The number of events that will be sent again. */
  queued: number;
}

export interface QueuedEmails {
  /** The number of selected emails. */
  queued: number;
}

export interface RaisedHand {
  name: string;
  participant_id: string;
  raised_at: string;
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
}

export interface RaisedHandList {
  hands: RaisedHand[];
}

export interface RatedMeetingActivity {
  /** The number of viewers. */
  audience_count: number;
  duration_minutes: number;
  /** The number of connected participants. */
  participant_count: number;
  peak_participants: number;
  /** The estimated audio quality as a mean opinion score from 1 to 5; 0 if it is unknown. */
  quality_score: number;
  start_time: string | null;
}

export interface ReactionDetails {
  count: number;
  /** The participants who reacted with this emoji; at most 100. */
  participants: ReactionSender[];
  /** An emoji. */
  reaction: string;
}

export interface ReactionList {
  reactions: ReactionDetails[];
}

export interface ReactionSender {
  participant_id: string;
  participant_name: string | null;
}

export interface ReactionSummary {
  count: number;
  /** The caller has reacted with this emoji. */
  mine: boolean;
  /** An emoji. */
  reaction: string;
}

/** The claims in one response of the provider. */
export interface ReceivedClaims {
  claims: object;
  /** Such as `id_token`, `userinfo` or `assertion`. */
  source: string;
}

/** A time range in which a participant spoke or shared a screen. */
export interface RecordedChapter {
  end_ms: number;
  participant_id: string;
  participant_name: string | null;
  start_ms: number;
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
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
  codec: RecordedTrackCodec;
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
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
  url: string;
  /** The video width in pixels; 0 for audio. */
  width: number;
}

/** The codec of a recorded track. */
export type RecordedTrackCodec = 'opus' | 'vp8' | 'vp9' | 'h264' | 'h265' | 'av1';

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

/** What attendees may do with a recording. Each level includes the ones before it.  - `hosts`: Nothing: the recording is for hosts and co-hosts. - `play`: Play it. - `download`: Download it. - `tracks`: Download each participant's separate tracks too. */
export type RecordingAccess = 'hosts' | 'play' | 'download' | 'tracks';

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

/** A stretch that is cut out, in milliseconds since the start of the recording. */
export interface RecordingCut {
  /** It is deleted for good, and can't be undone. */
  deleted: boolean;
  end_ms: number;
  start_ms: number;
}

/** A recording with its tracks and files. Times are in milliseconds since its start. Links need no token, and expire after five minutes. */
export interface RecordingDetails {
  /** What the caller may do with the recording. Absent if that is `tracks`. */
  access?: RecordingAccess;
  /** A renewed room token, so that callers who sent one can keep watching. Tokens are renewed for up to 12 hours after the caller joined or last took part. */
  access_token: string | null;
  /** What those who attended may do with it. Only for hosts, co-hosts and administrators; absent if that is `tracks`. */
  attendee_access?: RecordingAccess;
  /** The caller sees the recording only because it is shared with them. */
  by_share: boolean;
  /** The caller can change and delete the recording. */
  can_change: boolean;
  /** The caller can share the recording: they are a host, co-host or administrator, and the participants were told about sharing. */
  can_share: boolean;
  /** The caller can have the speech transcribed that has no lines yet. */
  can_transcribe: boolean;
  composition: CompositionProgress;
  /** When the recording ended, or when it started if it is still running. */
  created_at: string;
  /** The stretches that are cut out, in order. Only for hosts, co-hosts and administrators. */
  cuts?: RecordingCut[];
  /** When the recording will be deleted automatically. */
  delete_at: string | null;
  /** Without the cuts that the caller does not get. */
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
  /** The caller's participant id if they are in this recording. They can erase themselves with it. */
  recorded_as?: string;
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
  /** The title that a host has given it. */
  title: string | null;
  /** Empty, like `whiteboards`, for callers whose `access` is `play` or `download`. */
  tracks: RecordedTrack[];
  /** Present while the recording is being transcribed, or waits for that. */
  transcription?: RecordingJob;
  type: RecordingType;
  /** A link to the composite video, for the caller only and valid for five minutes. Until that video exists, and for callers who may not download it, this is `page_url`. */
  url: string;
  /** The whiteboards that were shown to everyone. */
  whiteboards: RecordedWhiteboard[];
}

/** A transcript or a summary that is still being made. */
export interface RecordingJob {
  /** Why it is held up. Only for hosts, co-hosts and administrators. */
  problem: string | null;
  status: RecordingJobStatus;
}

export type RecordingJobStatus = 'waiting' | 'running';

export interface RecordingMatch {
  /** The slide's page number. */
  page: number | null;
  /** The speaker of the line. */
  participant_name: string | null;
  /** In milliseconds since the start of the recording. */
  start_ms: number;
  /** The line of the transcript, or the slide's lines that have a search term. */
  text: string;
  type: RecordingMatchType;
  /** The player page at this moment. */
  url: string;
}

export type RecordingMatchType = 'slide' | 'transcript';

/** The information that people need before they join a recorded meeting. */
export interface RecordingNotice {
  /** Participants will be asked for consent, because a recording is running or starts with the meeting, or because captions are stored. */
  consent_needed: boolean;
  /** What is sent to other servers, which the operator has named; absent if nothing is. Tell people so when you ask for consent, and send this value with their answer. */
  external_processing?: ExternalProcessing;
  /** The main room is being recorded. */
  is_active: boolean;
  /** Speech recognition is on. */
  live_captions: boolean;
  /** The audiences with which hosts can share recordings. Tell people about them when you ask for consent. */
  may_be_shared_with: ShareAudience[];
}

/** How to play a recording. Times are in milliseconds since its start, and all lists are in the order of time. */
export interface RecordingPlayback {
  clips: PlaybackClip[];
  /** The link to a file, once `{name}` is replaced. It needs no token, and expires after five minutes. */
  file_url: string;
  /** An older release has made the recording, so `clips` can begin up to 15 seconds after their speaker. */
  prefers_composite: boolean;
  scenes: PlaybackScene[];
  slides: PlaybackSlide[];
  sound: PlaybackSound;
  /** Changes with the content, for example by a cut or an erasure. Links of an earlier version then return 404. */
  version: string;
  whiteboards: PlaybackWhiteboard[];
}

export interface RecordingSearch {
  recordings: FoundRecording[];
  /** The recordings that were not searched, because they can't be read at the moment. */
  unreadable: string[];
}

/** With whom a recording is shared. */
export interface RecordingShare {
  /** What the audience may do with the recording. Absent if that is `tracks`. */
  access?: RecordingAccess;
  audience: ShareAudience;
  /** When the share ends; `null` if it lasts until it is withdrawn. */
  expires_at: string | null;
  /** The link for the audience. If that is `anyone`, it contains a secret. */
  url: string;
}

export interface RecordingSummary {
  /** The caller can have a new summary made. */
  can_create: boolean;
  /** A summary that is being made. Only for hosts, co-hosts and administrators. */
  progress: RecordingJob | null;
  /** `null` if there is none. Until it is released, only hosts, co-hosts and administrators get it. */
  summary: Summary | null;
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

/** A registration whose address is confirmed. */
export interface Registration {
  email: string;
  /** When they first came; `null` if they have not. */
  joined_at: string | null;
  /** The name that the person has typed. */
  name: string;
  registered_at: string;
  status: RegistrationStatus;
}

export interface RegistrationList {
  /** Oldest first. */
  registrations: Registration[];
}

/** Whether people who are not invited must register.  - `automatic`: Everyone who confirms their email address is approved. - `approval`: A host or co-host approves each registration. */
export type RegistrationMode = 'off' | 'automatic' | 'approval';

/** What a registration page shows. */
export interface RegistrationNotice {
  /** The meeting's description; empty unless registration is open. */
  description: string;
  /** False once the meeting has ended, has a password, or admits no guests. */
  is_open: boolean;
  needs_approval: boolean;
}

export type RegistrationStatus = 'pending' | 'approved' | 'declined';

/** The media link from one node to another, during the last five seconds. */
export interface Relay {
  condition: RelayCondition;
  from_node_id: number;
  /** The packets that were lost; `null` if none were sent. */
  loss_percent: number | null;
  /** The number of publishers whose media takes this way if somebody subscribes to it, in all meetings. */
  publishers: number;
  round_trip_ms: number | null;
  to_node_id: number;
  /** Whether the link is connected; `null` if the sending node did not respond, or has not measured it yet. */
  up: boolean | null;
}

/** The state of a media link.  - `down`: A meeting needs the link, but it is not connected. - `lossy`: The link loses packets. It may also be full. - `full`: Video is reduced or paused, because the network has too little bandwidth. - `unknown`: The sending node did not respond, or has not measured the link yet. - `up`: The link works, possibly at the limit that the operator has set. */
export type RelayCondition = 'down' | 'lossy' | 'full' | 'unknown' | 'up';

export interface RelayList {
  relays: Relay[];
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

/** How many days a tenant keeps its data. `null` leaves it to the operator's settings. */
export interface RetentionDays {
  /** From the end of a meeting. */
  meeting_days: number | null;
  /** From the end of an occurrence of a series. */
  occurrence_days: number | null;
  /** From the end of a recording. Only a hold keeps it longer. */
  recording_days: number | null;
}

/** The operator's retention periods, which a policy can't exceed. `null` for no limit. */
export interface RetentionLimits {
  meeting_days: number | null;
  occurrence_days: number | null;
}

/** The data that retention would delete. */
export interface RetentionPreview {
  /** The period of the policy or the operator; `null` if meetings are kept indefinitely. */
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
  /** The number of recordings that are due now. Present if a limit on their age is in the policy or requested. */
  total_recordings?: number;
}

/** The credentials and webhooks that were revoked or disabled together with a user. */
export interface Revocations {
  /** Webhooks that the user created. */
  disabled_webhooks: Webhook[];
  /** Invitations that the user created. */
  revoked_invitations: Invitation[];
  /** API keys that the user created, or that acted as the user. */
  revoked_keys: ApiKey[];
  /** LiveKit keys that the user created. Absent if there are none. */
  revoked_livekit_keys?: LiveKitKey[];
  /** Recordings that the user had shared with anyone who has the link. Absent if there are none. */
  withdrawn_shares?: WithdrawnShare[];
}

/** Something that a policy allows or forbids to each role.  - `host`: Be host, co-host or acting host. - `create_meetings`: Create meetings and LiveKit rooms. - `personal_room`: Have a personal room. - `invite_outsiders`: Invite addresses outside the organisation. - `admit_guests`: Allow guests in a meeting, and admit them from the waiting room. - `record`: Start and resume recordings. - `share_publicly`: Share a recording with anyone who has its link. - `encrypt`: Use end-to-end encryption. - `stream`: Stream meetings live. - `search_users`: Search the names and addresses of the tenant's users. Guests never can. - `erase_self`: Erase one's own account and data. - `rename_self`: Change the name of one's own account. - `admit_callers`: Let people join a meeting by telephone. */
export type Right = 'host' | 'create_meetings' | 'personal_room' | 'invite_outsiders' | 'admit_guests' | 'record' | 'share_publicly' | 'encrypt' | 'stream' | 'search_users' | 'erase_self' | 'rename_self' | 'admit_callers';

export type RoleName = 'host' | 'co_host' | 'presenter' | 'attendee';

/** The rights of one role. */
export interface RoleRights {
  /** The rights that the role lacks, of those that everyone has by default. */
  denied_rights?: Right[];
  rights: Right[];
  /** A user type, in lower case. */
  role: string;
}

export interface RoleUpdate {
  new_role: RoleName;
  old_role: RoleName;
  participant_id: string;
  updated_at: string;
}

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

/** An empty object. */
export type SentReaction = object;

export interface SeriesAttendance {
  /** The start of each date, oldest first. Preparations are left out, and a restart within an hour adds no date. */
  dates: string[];
  /** By name. */
  people: PersonInSeries[];
}

export interface ServiceHealth {
  /** Whether the cluster has a quorum. */
  database: Connectivity;
  /** Whether this node's media workers are running. */
  mediasoup: Availability;
  /** Whether the cluster has a leader. */
  redis: Connectivity;
  socket_io: 'active';
}

/** The response to a report of activity. */
export interface SessionActivity {
  /** The time without activity after which a sign-in expires; `null` if there is no idle sign-out. */
  idle_minutes: number | null;
  /** Replaces the request's bearer token, if that is subject to the idle sign-out. */
  token: string | null;
}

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
  /** Present, and `true`, if a guest uploaded the file. */
  unverified?: boolean;
  uploaded_at: string;
}

/** Why a sign-in fails. */
export interface SignInFailure {
  /** A stable code, such as `invalid_client`. */
  code: string;
  /** The cause and the fix, in English. */
  message: string;
}

/** How a user signs in: with the `password` of an account, or with a token of an identity `provider` or an application. `none` means that their account was removed, while their data remains. Only a search finds a `guest`, and the user of an `application`, who comes with a join link or a LiveKit token. */
export type SignInMethod = 'password' | 'provider' | 'none' | 'application' | 'guest';

/** What the sign-in page can offer besides the password form. */
export interface SignInMethods {
  /** The name of the LDAP server whose users can sign in with the password form. Absent if there is none. */
  ldap?: string;
  /** Whether a password can be reset by email. */
  password_reset: boolean;
  providers: SignInProvider[];
}

/** Says that something is missing or was ignored. */
export interface SignInNote {
  /** A stable code, such as `email_unverified`. */
  code: string;
  /** Whether the configuration may be wrong. */
  is_warning: boolean;
  /** The cause and the fix, in English. */
  message: string;
}

/** An identity provider for single sign-on. */
export interface SignInProvider {
  id: string;
  /** The name to show. */
  label: string;
}

/** The result of a test sign-in. It has either `user` or `failure`. */
export interface SignInTest {
  failure: SignInFailure | null;
  /** What is missing or was ignored, and why. */
  notes: SignInNote[];
  /** The provider's name. */
  provider: string;
  /** What the provider sent. It is empty unless that could be verified. */
  received: ReceivedClaims[];
  /** The user who would be signed in. */
  user: TestedUser | null;
}

export interface SignedOut {
  /** After a single sign-on: the page that signs the user out at the provider too, if it has one. */
  provider_url: string | null;
  /** Present if the token comes from no sign-in, or if the cluster could not store the end of the session. */
  token_stays_valid?: boolean;
}

/** Why an import skips a row. `inactive`: the file says that the person is suspended or has left. `no_email`: the row has no address. `guest_without_email`: it has only the sign-in name of a guest in Microsoft 365. */
export type SkipReason = 'inactive' | 'no_email' | 'guest_without_email';

/** A row of an imported file that names nobody to invite. */
export interface SkippedRow {
  email: string | null;
  name: string | null;
  reason: SkipReason;
  /** The number of the row, as spreadsheet programs show it. */
  row: number;
}

/** What this node converts. */
export interface SlideConversion {
  /** The maximum size of an office document; `null` if this node has no converter. */
  max_bytes: number | null;
}

export interface SlideList {
  /** The numbers of the listed pages that have drawings, in ascending order. */
  pages_with_drawings: number[];
  slides: SlideInfo[];
}

export interface SpeechRecognition {
  enabled: boolean;
  /** The spoken language, such as `en` (RFC 5646); `null` to detect it automatically. */
  language: string | null;
}

export interface Spotlight {
  name: string;
  participant_id: string;
  spotlighted_at: string;
  /** Present, and `true`, for a guest. */
  unverified?: boolean;
}

export interface SpotlightList {
  spotlights: Spotlight[];
}

export interface StartWebrtcConfig {
  /** The ICE servers. Their TURN credentials are for the caller only. */
  ice_servers: RtcIceServer[];
  router_capabilities: RtpCapabilities;
  /** The id of the meeting's main room. */
  router_id: string;
  /** The same as `ice_servers`. */
  turn_servers: RtcIceServer[];
}

export interface StartedMeeting {
  id: string;
  live_stats: MeetingActivity;
  status: MeetingState;
  webrtc_config: StartWebrtcConfig;
}

export interface StartedSignIn {
  /** The page to which the provider sends the browser back. */
  redirect_uri: string;
  /** The provider's sign-in page. */
  url: string;
}

export interface StartedSignInTest {
  /** The page to which the provider sends the browser back. */
  redirect_uri: string;
  /** The token that finishes the test within 30 minutes. */
  test: string;
  /** The provider's sign-in page. */
  url: string;
}

/** A recording of one room. */
export interface StoredRecording {
  /** What the caller may do with the recording. Absent if that is `tracks`. */
  access?: RecordingAccess;
  /** What those who attended may do with it. Only for hosts, co-hosts and administrators; absent if that is `tracks`. */
  attendee_access?: RecordingAccess;
  /** The caller sees the recording only because it is shared with them. */
  by_share: boolean;
  /** The caller can share the recording: they are a host, co-host or administrator, and the participants were told about sharing. */
  can_share: boolean;
  composition: CompositionProgress;
  /** When the recording ended, or when it started if it is still running. */
  created_at: string;
  /** The stretches that are cut out, in order. Only for hosts, co-hosts and administrators. */
  cuts?: RecordingCut[];
  /** When the recording will be deleted automatically. */
  delete_at: string | null;
  /** Without the cuts that the caller does not get. */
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
  /** The title that a host has given it. */
  title: string | null;
  /** Present while the recording is being transcribed, or waits for that. */
  transcription?: RecordingJob;
  type: RecordingType;
  /** A link to the composite video, for the caller only and valid for five minutes. Until that video exists, and for callers who may not download it, this is `page_url`. */
  url: string;
}

/** The caller's answer to the request for consent to be streamed. */
export interface StreamConsent {
  consent: boolean;
}

/** A meeting's running stream and its watch link. Each can exist without the other. */
export interface Streaming {
  /** Only regular hosts and co-hosts see this. */
  link: WatchLink | null;
  stream: StreamInfo | null;
}

export interface Summary {
  /** A host has changed it. */
  edited: boolean;
  /** Always `true`: a language model has written it, so it can be wrong. Show that with it. */
  machine_made: boolean;
  /** Present, and `true`, if a cut or the deletion of a line has withdrawn it. Read it again before you release it. */
  needs_release?: boolean;
  /** In the order of time. */
  points: SummaryPoint[];
  /** Everyone who may play the recording gets it. */
  released: boolean;
  /** Send it with a change, so that you don't release what you have not read. */
  revision: number;
}

export interface SummaryPoint {
  /** Its moment, in milliseconds since the start of the recording. The model's points have that of a transcript line. */
  start_ms: number;
  /** Plain text. */
  text: string;
  type: SummaryPointType;
  /** The player page at this moment. */
  url: string;
}

export type SummaryPointType = 'key_point' | 'decision' | 'task';

export interface SystemHealth {
  health_status: HealthStatus;
  services: ServiceHealth;
  timestamp: string;
}

export interface SystemReport {
  system_stats: SystemStatistics;
}

/** Current numbers, and totals since the cluster was created. */
export interface SystemStatistics {
  active_meetings: number;
  active_participants: number;
  mediasoup_workers: MediaWorkers;
  /** The age of the cluster as text, such as `3 days`. */
  system_uptime: string;
  system_uptime_seconds: number;
  total_meetings: number;
  total_participants: number;
  total_recordings: number;
}

/** Whether a meeting can be opened to callers, or else what prevents it. */
export type TelephoneAvailability = 'available' | 'no_number' | 'policy' | 'encryption' | 'registration' | 'guests';

/** The usage of the caller's tenant. */
export interface TenantUsage {
  /** The size of participants, chat, polls, whiteboards and all other records, including archives. */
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
  /** The `application` of the API keys whose user this is. */
  application?: string;
  email: string | null;
  /** Present if an administrator or the LDAP server has disabled the user. */
  is_disabled?: boolean;
  /** The other ids of the same person, which are exported and erased with this one. Absent if there are none. */
  linked_user_ids?: string[];
  name: string;
  sign_in: SignInMethod;
  /** The addresses from SAML or LDAP that open no invitation until they are confirmed. Absent if there are none. */
  unconfirmed_emails?: string[];
  /** The name in a sign-in that was refused, because the user's id may have passed to another person. */
  unconfirmed_name?: string;
  /** Present if nobody is known to vouch for the name. */
  unverified?: boolean;
  user_id: string;
  user_type: string | null;
}

export interface TenantUsers {
  /** The number of matching users on all pages. */
  total: number;
  users: TenantUser[];
}

export interface TestedUser {
  campus_id: string;
  email: string | null;
  name: string | null;
  profile_image: string | null;
  user_id: string;
  user_type: string | null;
}

export interface TimelineInterval {
  from: string;
  /** The number of public chat messages. */
  messages: number;
  /** The highest number of people who were in the meeting simultaneously. */
  participants: number;
  questions: number;
}

export interface Transcript {
  lines: TranscriptLine[];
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
  /** Present, and `true`, if the speaker is a guest. */
  unverified?: boolean;
}

/** A meeting and its new owner. */
export interface TransferredMeeting {
  meeting_id: string;
  user_id: string;
}

export interface TransferredMeetings {
  /** The number of meetings. A series counts once. */
  transferred: number;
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

export interface UploadedFiles {
  /** The uploaded files. An entry is `null` if the file was deleted during the request. */
  files: SharedFile[];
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

/** The small records that belong to a user, and to no meeting. */
export interface UserData {
  account: Account | null;
  calendar_feed: CalendarFeed;
  /** Absent if the person has never changed their name. */
  former_names?: string[];
  /** The meetings that the person has removed from their agenda. */
  hidden_meetings: string[];
  /** Secondary addresses from the identity provider. Absent if there are none. */
  other_emails?: string[];
  person: User | null;
  personal_room_code: string | null;
  profile: Profile | null;
  user_id: string;
}

/** The result of an import, or of its dry run. */
export interface UserImport {
  /** All columns in the order of the file. */
  columns: ImportColumn[];
  /** The encoding in which the file was read, such as `UTF-8` or `windows-1250`. */
  encoding: string;
  /** What must be corrected before the file can be imported. Empty without `list_faults`. */
  faults: string[];
  /** The headings of the columns that were not used. */
  ignored_columns: string[];
  /** The encoding was guessed from the content, so check the names. */
  is_encoding_guessed: boolean;
  /** The people with the status `new` or `changed` get an email. */
  is_mailed: boolean;
  /** The people in the order of the file. */
  people: ImportedUser[];
  /** The rows that are not in `people`, because they name nobody to invite. */
  skipped: SkippedRow[];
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
  /** The size of participants, chat, polls, whiteboards and all other records, including archives. */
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

export interface WaitingRoom {
  /** A host's message to the people in the waiting room. */
  message: WaitingRoomMessage | null;
  /** The people in the waiting room, longest waiting first. */
  participants: Participant[];
  total_count: number;
}

export interface WaitingRoomNotice {
  /** A host's message to the people in the waiting room. */
  message: WaitingRoomMessage | null;
}

/** Where anyone can watch the streams of a meeting. It gives no access to the meeting. */
export interface WatchLink {
  /** The HLS playlist, for other players. */
  playlist_url: string;
  /** The watch page, which any site can embed. */
  watch_url: string;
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

/** The delivery of one event to a webhook. */
export interface WebhookDeliveryDetails {
  attempts: number;
  /** Sent as the header `webhook-id`. */
  id: string;
  last_attempt_at: string | null;
  meeting_id: string | null;
  next_attempt_at: string | null;
  /** The request body that the receiver gets. */
  payload: object;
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

export type WebhookEventType = 'meeting.created' | 'meeting.updated' | 'meeting.started' | 'meeting.paused' | 'meeting.resumed' | 'meeting.ended' | 'meeting.deleted' | 'participant.waiting' | 'participant.joined' | 'participant.left' | 'participant.removed' | 'message.sent' | 'file.shared' | 'poll.closed' | 'question.asked' | 'question.answered' | 'webhook.test' | 'recording.started' | 'recording.ready' | 'recording.failed' | 'recording.deleted' | 'track.published' | 'track.unpublished' | 'stream.started' | 'stream.stopped' | 'stream.target_failed';

/** A webhook with its new secret, which no later response contains. */
export interface WebhookWithSecret {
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
  /** The key for verifying signatures: `whsec_` followed by Base64. */
  secret: string | null;
  url: string;
  waiting_events: number;
}

/** The settings for a public audience. They work in any meeting, and are off by default. */
export interface WebinarSettings {
  /** The meeting starts backstage, and attendees wait until a host or co-host goes live. */
  backstage: boolean;
  /** Presenters can answer questions, as panellists. */
  presenters_answer: boolean;
  registration: RegistrationMode;
  /** Attendees see a question only after a host or co-host has approved it. */
  review_questions: boolean;
}

export interface WebrtcConfig {
  /** The ICE servers. Their TURN credentials are for the caller only. */
  ice_servers: RtcIceServer[];
  router_capabilities: RtpCapabilities;
  /** The id of the meeting's main room. */
  router_id: string;
}

export interface WebrtcConfigDetails {
  /** The ICE servers. Their TURN credentials are for the caller only. */
  ice_servers: RtcIceServer[];
  router_capabilities: RtpCapabilities;
  /** The id of the meeting's main room. */
  router_id: string;
  worker_stats: WorkerStatistics;
}

export interface WebrtcConfigReport {
  webrtc_config: WebrtcConfigDetails;
}

/** A whiteboard with its size. */
export interface Whiteboard {
  /** The id of the participant whose shared screen this whiteboard annotates. The whiteboard overlays that screen, which is 1600 units wide, and is deleted when sharing stops. */
  annotates?: string;
  /** When the whiteboard was created, as an RFC 3339 time in UTC. */
  created_at: string;
  /** The participant id of the whiteboard's creator, if the creator took part in the meeting. */
  created_by?: string;
  /** The number of elements. */
  elements: number;
  /** The id of the whiteboard. */
  id: string;
  max_elements: number;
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

export interface WhiteboardList {
  whiteboards: WhiteboardInfo[];
}

export interface WithdrawnShare {
  meeting_id: string;
  recording_id: string;
}

/** The media workers of the responding node. */
export interface WorkerStatistics {
  active_workers: number;
  /** The average CPU usage of a worker, such as `12%`. */
  current_load: string;
}
