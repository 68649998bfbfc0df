// The panels. They form one chunk, which is not needed to join a call.
import { roomPanelText } from '../../features/breakouts/en-live';
import { pollPanelText } from '../../features/polls/en-live';
import { telephoneText } from '../../features/telephone/en-live';
import { webinarText } from '../../features/webinars/en-live';
import { translateGroups } from '../../ui/live-texts';

export { default as BreakoutsPanel } from '../../features/breakouts/BreakoutsPanel.svelte';
export { default as CaptionsPanel } from '../../features/captions/CaptionsPanel.svelte';
export { default as ChatPanel } from '../../features/chat/ChatPanel.svelte';
export { default as EncryptionNote } from '../../features/encryption/EncryptionNote.svelte';
export { default as HostPanel } from '../../features/moderation/HostPanel.svelte';
export { default as ActionMenu } from '../../ui/ActionMenu.svelte';
export { default as ParticipantMenu } from '../ParticipantMenu.svelte';
export { default as SharedNotes } from '../SharedNotes.svelte';
export { default as ActivitiesPanel } from './ActivitiesPanel.svelte';
export { default as PeoplePanel } from './PeoplePanel.svelte';

export const loadTexts = (): Promise<void> =>
  translateGroups({
    pollPanel: pollPanelText,
    roomPanel: roomPanelText,
    telephone: telephoneText,
    webinar: webinarText,
  });
