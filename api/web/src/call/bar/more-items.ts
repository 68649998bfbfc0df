// The entries of the "More" menu, and of its submenus.
import { canModerate } from '@plenary/client';

import { backgroundsText } from '../../features/backgrounds/en';
import { captionsText } from '../../features/captions/en';
import { encryptionText } from '../../features/encryption/en';
import { isAway, toggleAway } from '../../features/participants/away';
import { awayText } from '../../features/participants/en';
import { statisticsText } from '../../features/quality/en';
import { recordingText } from '../../features/recordings/en';
import { streamsText } from '../../features/streams/en';
import { mayAddSlides } from '../../features/whiteboards/decks';
import { whiteboardsText } from '../../features/whiteboards/en';
import { linkSession } from '../../rest/join-link';
import { text } from '../../text';
import { CHORDS } from '../../ui/key-names';
import type { MenuItem } from '../../ui/menu-item';
import type { Call } from '../call.svelte';
import type { DialogName } from '../dialogs';
import { availablePanels } from '../panels/panels';
import { toggleFullScreen, toggleMenu, toggleRealTimeText } from './actions';
import { panelControl } from './controls';
import type { MoreEntries } from './more-menu';

/** An entry is left out if `when` is false. */
type Entry = MenuItem & { when?: boolean };

export function moreEntries(call: Call): MoreEntries {
  const { devices, permissions, recordings, roster, whiteboards } = call;
  const open = (dialog: DialogName) => () => (call.openDialog = dialog);
  const isPrivate = call.encryption.isOn || call.webinar.isBackstage;
  const canRecord = permissions.mayRecord && !isPrivate;
  // Hosts get the recording entry if they can record; others once they may be in a recording, also after a reload.
  const hasRecording =
    (canModerate(roster.self) && canRecord) || recordings.wasRecorded || recordings.consent !== undefined;
  const canStream = permissions.mayStream && !isPrivate;
  const hasWhiteboards = permissions.denial('draw') === undefined || whiteboards.list.some(({ slides }) => !slides);
  const hasSlides = mayAddSlides(permissions) || whiteboards.list.some(({ slides }) => slides);
  const hasKeys = !matchMedia('(hover: none)').matches;
  const panels = availablePanels(call).filter(({ isInMenu }) => isInMenu);

  // prettier-ignore
  return {
    tools: offered([
      { name: 'away', icon: 'clock', label: isAway(roster.self) ? awayText.back : awayText.leave, shortcut: CHORDS.away, run: () => toggleAway(call.meeting, devices) },
      { name: 'invite', icon: 'link', label: text.invitation.title, when: !linkSession, run: open('invitation') },
      { name: 'recording', icon: 'record', label: recordingText.title, shortcut: 'O', when: hasRecording, run: open('recording') },
      { name: 'stream', icon: 'globe', label: streamsText.title, when: canStream || call.liveStream.current !== undefined, run: open('stream') },
      { name: 'whiteboards', icon: 'whiteboard', label: whiteboardsText.title, shortcut: 'D', when: hasWhiteboards, run: open('whiteboards') },
      { name: 'slides', icon: 'slides', label: whiteboardsText.slides, when: hasSlides, run: open('slides') },
      { name: 'open-real-time-text', icon: 'keyboard', label: captionsText.realTime, shortcut: CHORDS.realTimeText, isChecked: call.isRealTimeTextOpen, run: () => toggleRealTimeText(call) },
      ...panels.map((panel) => panelControl(call, panel)),
    ]),
    view: offered([
      { name: 'layout', icon: 'layout-auto', label: text.view.layout, shortcut: 'W', hasMenu: true, run: () => toggleMenu(call, 'layout') },
      { name: 'full-screen', icon: 'full-screen', label: document.fullscreenElement ? text.view.exitFullScreen : text.view.fullScreen, shortcut: 'F', when: document.fullscreenEnabled === true, run: toggleFullScreen },
      { name: 'picture-in-picture', icon: 'picture-in-picture', label: text.floating.title, isChecked: call.floating.isOpen, when: call.floating.isAvailable, run: () => call.floating.toggle() },
      { name: 'audio-only', icon: 'headphones', label: text.audioOnly.title, isChecked: devices.media.audioOnly, run: () => devices.setAudioOnly(!devices.media.audioOnly) },
      { name: 'backgrounds', icon: 'background', label: backgroundsText.change, run: () => call.openSettings('backgrounds') },
    ]),
    settings: { name: 'devices', icon: 'settings', label: text.settings.title, run: () => call.openSettings('audio') },
    help: offered([
      { name: 'statistics', icon: 'signal', label: statisticsText.title, run: open('statistics') },
      { name: 'encryption', icon: 'lock', label: encryptionText.title, when: call.encryption.isOn, run: open('encryption') },
      { name: 'shortcuts', icon: 'keyboard', label: text.shortcuts.title, shortcut: '?', when: hasKeys, run: open('shortcuts') },
    ]),
  };
}

const offered = (entries: Entry[]): MenuItem[] => entries.filter(({ when }) => when !== false);
