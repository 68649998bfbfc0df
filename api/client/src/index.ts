// The client library for Plenary meetings.
export { Invitations, invitedPerson, type ImportOptions, type NewInvitation } from './features/accounts/invitations';
export { UnattributedSecrets } from './features/accounts/unattributed-secrets';
export { Users } from './features/accounts/users';
export {
  changeBranding,
  LOGO_BYTES_MAX,
  readBranding,
  type BrandingChange,
  type BrandingOwner,
} from './features/branding/branding';
export type { Branding, CodeTarget, LegalLink, PersonalRoom } from './rest/generated';
export { Agenda, type PastOptions, type PlannedOptions, type RecordingListOptions } from './features/agenda/agenda';
export type {
  AgendaEntry,
  AgendaMeeting,
  AgendaStatus,
  ListedRecording,
  LiveMeeting,
  PastOccurrence,
} from './rest/generated';
export {
  canChangeBackground,
  startBackground,
  type Background,
  type BackgroundEffect,
  type BackgroundEvents,
  type BackgroundStatus,
} from './features/backgrounds/background';
export type { EffectQuality } from './features/backgrounds/governor';
export { readBackgroundImage } from './features/backgrounds/image';
export { Breakouts, type BreakoutEvents, type BreakoutSettings } from './features/breakouts/breakouts';
export { Captions, type CaptionEvents } from './features/captions/captions';
export { RealTimeText, type RealTimeTextEvents, type TypedLine } from './features/real-time-text/real-time-text';
export { Chat, type ChatEvents } from './features/chat/chat';
export type { ChatEntry } from './features/chat/entries';
export { deletePersonalRoom, openPersonalRoom, parseCode, personalRoom, resolveCode } from './features/codes/codes';
export type { DecryptedText, StoredText, TextEncryption } from './features/encryption/chat-cipher';
export type { Encryption } from './features/encryption/encryption';
export type { PeerEncryption } from './features/encryption/key-exchange';
export { canEncrypt, createMeetingKey, type MeetingSecret } from './features/encryption/secret';
export type { ChatFiles } from './features/files/files';
export type { MessageOptions, OutgoingMessage } from './features/chat/outbox';
export type { Phase } from './connection/interface';
export type { QueuePlace } from './connection/join-queue';
export type { MediaProblem } from './connection/ice-errors';
export { ApiError, FileTooLarge, PlenaryError, SignalError, type Organisation } from './errors';
export { raisedHands, spotlights } from './features/reactions/hands';
export { HostControls } from './features/moderation/host-controls';
export { canModerate, isPermitted, OPEN_SETTINGS, roleChanges, type RoleChange } from './features/moderation/hosts';
export { onNextInteraction, playStream } from './media/autoplay';
export {
  canOpenScreen,
  hasWebRtc,
  openDevices,
  openScreen,
  type DeviceConstraints,
  type Devices,
  type ProcessedTrack,
  type ScreenOptions,
} from './media/devices';
export { onVideoFrame } from './media/frames';
export { handleCallActions, showCallState, type CallActions } from './media/media-session';
export { floatVideo, openPictureInPicture, pictureInPictureSupport } from './media/picture-in-picture';
export { deviceToFollow } from './media/plugging';
export {
  canChooseSpeaker,
  canPromptForSpeaker,
  playOnSpeaker,
  promptForSpeaker,
  setSpeaker,
  speakerElement,
} from './media/speaker';
export { watchSystemMute } from './media/system-mute';
export { keepScreenOn } from './media/wake-lock';
export {
  microphoneConstraints,
  suppressNoise,
  type MicrophoneSettings,
  type NoiseFailure,
  type NoiseSuppression,
} from './features/noise/noise';
export { mayEditNotes, type Notes, type NotesEvents } from './features/notes/notes';
export type { NotesStatus, OpenNotes, OpenNotesEvents } from './features/notes/open-notes';
export type { Yjs, YjsDoc } from './features/notes/yjs';
export type { NotesLine, NotesView } from './rest/generated';
export type { ReceivedMedia, ReceivedSlot, ReceivedStream } from './media/received';
export { Meeting } from './meeting';
export type { MeetingEvents, Notifications } from './meeting-events';
export type { JoinOptions, MeetingOptions, PrepareOptions } from './meeting-options';
export { readPolicy, replacePolicy, type TaggedPolicy } from './features/policies/policies';
export { hasRight } from './features/policies/rights';
export type {
  ChatHistory,
  LockableSetting,
  MeetingDefaults,
  OwnPolicy,
  Policy,
  PolicyDetails,
  PrivateChat,
  Right,
} from './rest/generated';
export { Polls, type NamedVote, type PollDraft, type PollEvents } from './features/polls/polls';
export {
  changePassword,
  confirmEmail,
  currentUser,
  eraseMyData,
  exportMyData,
  requestEmailConfirmation,
  updateProfile,
  type ProfileChange,
} from './features/profiles/profile';
export {
  checkResetLink,
  createResetLink,
  finishSignInTest,
  finishSingleSignOn,
  requestPasswordReset,
  resetPassword,
  signInMethods,
  startSignInTest,
  startSingleSignOn,
  testLdapSignIn,
} from './features/profiles/sign-in';
export type {
  FinishedSignIn,
  ResetAccount,
  ResetLink,
  SignInMethods,
  SignInProvider,
  SignInTest,
  StartedSignIn,
  StartedSignInTest,
} from './rest/generated';
export type * from './protocol/messages';
export { Questions, type QuestionEvents } from './features/questions/questions';
export { calendarFeed, createCalendarFeed, deleteCalendarFeed } from './features/calendar-feeds/calendar-feeds';
export { Scheduling, type MeetingPlan, type Recipient } from './features/scheduling/scheduling';
export type { Invitee, InviteeList, Meeting as PlannedMeeting, Occurrence, Recurrence } from './rest/generated';
export type {
  BreakoutPermissions,
  ConfirmedRegistration,
  PersonInSeries,
  PersonsCall,
  PlannedGroup,
  Registration,
  SeriesAttendance,
  WebinarSettings,
} from './rest/generated';
export { Recap, type Period, type RecapPage, type RecapPageOptions } from './features/recap/recap';
export type {
  AnalyticsReport,
  AttendanceList,
  HeldOccurrence,
  HeldOccurrenceList,
  PersonAttendance,
  SharedFile,
  Visit,
} from './rest/generated';
export { Recordings, type RecordingEvents } from './features/recordings/recordings';
export { TenantStreams } from './features/streams/tenant-streams';
export { Streams, type StreamDestination, type StreamEvents, type WatchLink } from './features/streams/streams';
export {
  Api,
  browserName,
  type ApiOptions,
  type Fetch,
  type JoinRequest,
  type MeetingAccess,
  type Method,
  type RecordingNotice,
  type RequestOptions,
} from './rest/api';
export type { MeetingPreview } from './rest/preview';
export type { MeetingData, ResponseData } from './rest/routes';
export type { UploadOptions } from './rest/upload';
export {
  firstDeviceOf,
  hasTrack,
  isMuted,
  otherDeviceOf,
  participantsOf,
  type Participants,
} from './features/participants/roster';
export { isOnStage, isWebinar } from './features/webinars/webinars';
export { SLIDE_LIMITS, Slides, type RenderedSlide } from './features/slides/slides';
export {
  StoredRecordings,
  type RecordingReadOptions,
  type RecordingSearchOptions,
  type SummaryPointDraft,
} from './features/recordings/stored-recordings';
export type {
  CreatedInvitation,
  CurrentUser,
  DialIn,
  DialInNumber,
  ExternalProcessing,
  ImportColumn,
  ImportedUser,
  ImportField,
  ImportStatus,
  Invitation,
  InvitationLink,
  InvitationPreview,
  MissingReason,
  RecordedChapter,
  RecordedFile,
  RecordedGap,
  RecordedSpan,
  RecordedTrack,
  RecordedWhiteboard,
  RecordingAccess,
  RecordingDetails,
  RecordingPlayback,
  RecordingSearch,
  RecordingShare,
  RecordingSummary,
  RoleName,
  ShareAudience,
  SkippedRow,
  SkipReason,
  StoredRecording,
  TelephoneAvailability,
  TenantUser,
  TranscriptLine,
  UnattributedSecret,
  UserImport,
  WebhookDelivery,
} from './rest/generated';
export type { Statistics, TrackStatistics } from './features/analytics/statistics';
export { Webhooks, type DeliveryPage, type Webhook, type WebhookDraft } from './features/webhooks/webhooks';
export { ApiKeys, type ApiKeyDraft } from './features/accounts/api-keys';
export { AuditTrail, type AuditQuery } from './features/audit/audit-trail';
export { LiveKitKeys } from './features/livekit/livekit-keys';
export { MailOutbox } from './features/mail/mail-outbox';
export { TenantMeetings, type TenantMeetingsQuery } from './features/meetings/tenant-meetings';
export { isClusterAdministrator, Nodes } from './features/nodes/nodes';
export { Retention, type RetentionPeriods } from './features/privacy/retention';
export { CallQuality, type QualitySelection } from './features/quality/call-quality';
export {
  CAMERA_HEIGHTS,
  cameraConstraints,
  cameraHeights,
  setScreenContent,
  type CameraHeight,
  type CameraQuality,
  type ScreenContent,
} from './features/quality/video';
export type { WeakConnections, Weakness } from './features/quality/weak-connections';
export { type JobScope, Jobs } from './features/jobs/jobs';
export { Usage } from './features/quotas/usage';
export type {
  CreatedApiKey,
  CreatedLiveKitKey,
  ListedApiKey,
  ListedAuditEntry,
  ListedMeeting,
  ListedStream,
  LiveKitKey,
  JobQueue,
  MeetingUsage,
  Node as ClusterNode,
  OutboxEntry,
  QualityHistory,
  QualitySummary,
  Relay,
  RetentionPreview,
  TenantUsage,
  UserUsage,
} from './rest/generated';
export type { Page } from './paged-list';
export type { PageQuery } from './rest/lists';
export { exportTrends, trends, type TrendsExport, type TrendsQuery } from './features/analytics/trends';
export type { TrendFigures, TrendInterval, TrendOrganiser, TrendPeriod, Trends } from './rest/generated';
export type { RehearsalOptions } from './rest/rehearsal';
export type { TableOptions } from './tables';
export { WhiteboardList, type WhiteboardsEvents } from './features/whiteboards/whiteboard-list';
export { Whiteboards } from './features/whiteboards/whiteboards';
export { isNewer, type WhiteboardElement } from './features/whiteboards/elements';
export {
  OpenWhiteboard,
  type OpenWhiteboardEvents,
  type WhiteboardPointer,
} from './features/whiteboards/open-whiteboard';
/** @internal */
export type { FrameMessage, ParentMessage } from './features/embedding/messages';
