// The parts of the call's page that are not needed to join a call. They form one chunk.
import { pollPanelText } from '../../features/polls/en-live';
import { leftOutText, otherDeviceText, roomNewsText } from '../../features/participants/en-live';
import { realTimeText } from '../../features/real-time-text/en-live';
import { webinarText } from '../../features/webinars/en-live';
import { translateGroups } from '../../ui/live-texts';

export { default as BreakoutAnnouncements } from '../../features/breakouts/BreakoutAnnouncements.svelte';
export { default as BreakoutBar } from '../../features/breakouts/BreakoutBar.svelte';
export { default as HelpRequest } from '../../features/breakouts/HelpRequest.svelte';
export { default as CaptionOverlay } from '../../features/captions/CaptionOverlay.svelte';
export { default as HostPrompts } from '../../features/moderation/HostPrompts.svelte';
export { default as RoleNotice } from '../../features/moderation/RoleNotice.svelte';
export { default as SpotlightNotice } from '../../features/moderation/SpotlightNotice.svelte';
export { default as AwayAnnouncement } from '../../features/participants/AwayAnnouncement.svelte';
export { default as PollPrompt } from '../../features/polls/PollPrompt.svelte';
export { default as HandNotices } from '../../features/reactions/HandNotices.svelte';
export { default as BackstageBar } from '../../features/webinars/BackstageBar.svelte';
export { default as EmptyStage } from '../../features/webinars/EmptyStage.svelte';
export { default as StageBanner } from '../../features/webinars/StageBanner.svelte';
export { default as StagePrompts } from '../../features/webinars/StagePrompts.svelte';
export { default as DrawingTools } from '../../features/whiteboards/DrawingTools.svelte';
export { default as WhiteboardTile } from '../../features/whiteboards/WhiteboardTile.svelte';
export { default as AudioOnlyBanner } from '../devices/AudioOnlyBanner.svelte';
export { default as MutedHint } from '../devices/MutedHint.svelte';
export { default as ScreenErrorBanner } from '../devices/ScreenErrorBanner.svelte';
export { default as SharingBanner } from '../devices/SharingBanner.svelte';
export { default as SoundBanner } from '../devices/SoundBanner.svelte';
export { default as FloatingWindow } from '../floating/FloatingWindow.svelte';
export { default as AloneCard } from '../invitation/AloneCard.svelte';
export { default as LeftOutWarning } from '../LeftOutWarning.svelte';
export { default as ParticipantMenu } from '../ParticipantMenu.svelte';
export { default as PlatformNotices } from '../PlatformNotices.svelte';
export { default as RealTimeText } from '../RealTimeText.svelte';
export { default as RoomAnnouncements } from '../RoomAnnouncements.svelte';
export { default as SharedNotes } from '../SharedNotes.svelte';
export { default as Divider } from './Divider.svelte';
export { default as Maximized } from './Maximized.svelte';
export { default as MirrorCover } from './MirrorCover.svelte';
export { default as Newest } from './Newest.svelte';
export { default as Pager } from './Pager.svelte';
export { default as ScreenLayer } from './ScreenLayer.svelte';
export { default as SlideLayer } from './SlideLayer.svelte';
export { default as StageReactions } from './StageReactions.svelte';

export const loadTexts = (): Promise<void> =>
  translateGroups({
    leftOut: leftOutText,
    otherDevice: otherDeviceText,
    pollPanel: pollPanelText,
    realTime: realTimeText,
    roomNews: roomNewsText,
    webinar: webinarText,
  });
