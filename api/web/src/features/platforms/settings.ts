// Says in words what a learning platform's parameters mean. Teachers have ticked boxes, and never seen these names.
import { language } from '../../text';
import { platformRoomText } from './en-live';

const PARAMETERS: Record<keyof typeof platformRoomText.settings, string[]> = {
  record: ['record'],
  recordingButton: ['allowStartStopRecording'],
  recordingNotice: ['notifyRecordingAppend'],
  anonymousChat: ['anonymize-chat', 'anonymize-chat-moderators'],
  hiddenCameras: ['webcamsOnlyForModerator'],
  cameraLimit: ['meetingCameraCap'],
  hiddenDrawings: ['lockSettingsHideViewersCursor', 'lockSettingsHideViewersAnnotation'],
  endWithoutHost: ['endWhenNoModerator'],
  endReport: ['meetingEndedURL'],
  groups: ['groups', 'isBreakout'],
  notes: [
    'sharedNotesInitialContentJsonUrl',
    'sharedNotesInitialContentMarkdown',
    'sharedNotesInitialContentMarkdownUrl',
  ],
  noPrivateChat: ['privateChat', 'breakoutRoomsPrivateChatEnabled'],
  plainChat: ['chatMessageReactions', 'deleteChatMessage', 'editChatMessage', 'replyChatMessage'],
  noCaptions: ['captions', 'liveTranscription'],
  noBackgrounds: ['customVirtualBackgrounds', 'virtualBackgrounds'],
  noDownloads: ['downloadPresentationConvertedToPdf', 'downloadPresentationWithAnnotations', 'snapshotOfCurrentSlide'],
  noAttendance: ['learningDashboard'],
  noPolls: ['polls', 'quizzes'],
};

/** A parameter that only a newer node knows keeps its name. */
function describe(parameter: string): string {
  const name = parameter.replace(/^(?:disabledFeatures=|meta_bbb-)/u, '');
  const meanings = Object.keys(PARAMETERS) as (keyof typeof PARAMETERS)[];
  const meaning = meanings.find((one) => PARAMETERS[one].includes(name));
  return meaning === undefined ? parameter : platformRoomText.settings[meaning];
}

export const describeSettings = (parameters: string[]): string =>
  new Intl.ListFormat(language).format(new Set(parameters.map(describe)));
