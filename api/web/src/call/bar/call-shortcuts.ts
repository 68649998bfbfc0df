// The keyboard shortcuts of a call. The shortcuts dialog displays this same table.
import { captionsText } from '../../features/captions/en';
import { CHAT } from '../../features/chat/chat.svelte';
import { toggleAway } from '../../features/participants/away';
import { recordingText } from '../../features/recordings/en';
import { whiteboardsText } from '../../features/whiteboards/en';
import { text } from '../../text';
import { CHORD_OF, CHORDS } from '../../ui/key-names';
import type { Shortcut, ShortcutGroup } from '../../ui/shortcuts';
import type { Call } from '../call.svelte';
import { availablePanels } from '../panels/panels';
import { focusRegion } from '../regions';
import { toggleCamera, toggleFullScreen, toggleMenu, toggleMic, toggleScreen } from './actions';
import { reachPanel, reachRealTimeText } from './reach';

const { shortcuts: labels } = text;

export function callShortcuts(call: Call): ShortcutGroup[] {
  const open = (dialog: Call['openDialog']) => () => void (call.openDialog = dialog);
  return [
    {
      title: labels.groups.devices,
      shortcuts: [
        { keys: [CHORDS.microphone], label: labels.toggleMic, run: () => toggleMic(call) },
        pushToTalk(call),
        { keys: [CHORDS.camera], label: labels.toggleCamera, run: () => toggleCamera(call) },
      ],
    },
    {
      title: labels.groups.meeting,
      shortcuts: [
        { keys: [CHORDS.screen], label: labels.toggleScreen, run: () => toggleScreen(call) },
        { keys: [CHORDS.hand], label: labels.toggleHand, run: call.reactions.toggleHand },
        { keys: [CHORDS.realTimeText], label: captionsText.realTime, run: () => reachRealTimeText(call) },
        { keys: [CHORDS.away], label: labels.toggleAway, run: () => void toggleAway(call.meeting, call.devices) },
        { keys: ['D'], label: whiteboardsText.title, run: open('whiteboards') },
        { keys: ['O'], label: recordingText.title, run: open('recording') },
      ],
    },
    {
      title: labels.groups.panels,
      shortcuts: availablePanels(call).map(({ name, title, shortcut }) => ({
        keys: [shortcut, CHORD_OF[shortcut] ?? []].flat(),
        label: title,
        run: (key) => (key === shortcut ? showPanel : reachPanel)(call, name),
      })),
    },
    {
      title: labels.groups.view,
      shortcuts: [
        { keys: ['W'], label: labels.chooseLayout, run: () => chooseLayout(call) },
        { keys: ['L'], label: labels.toggleCaptions, run: call.captions.toggle },
        ...(document.fullscreenEnabled ? [{ keys: ['F'], label: labels.fullScreen, run: toggleFullScreen }] : []),
        { keys: ['F6'], label: labels.nextRegion, run: () => focusRegion(1) },
        { keys: ['Shift+F6'], label: labels.previousRegion, run: () => focusRegion(-1) },
        { keys: ['?'], label: labels.show, run: open('shortcuts') },
      ],
    },
  ];
}

/** A single key doesn't lead into the chat's field, where the rest of a sentence would be sent with its Enter. */
function showPanel(call: Call, name: string): void {
  call.togglePanel(name);
  call.chat.opensForReading = call.openPanel === CHAT;
}

function chooseLayout(call: Call): void {
  // The menu belongs to the bar, which a maximized screen hides.
  call.view.maximized = undefined;
  toggleMenu(call, 'layout');
}

function pushToTalk({ devices, permissions }: Call): Shortcut {
  const isMuted = (): boolean => devices.media.microphone !== undefined && !devices.media.micOn;
  let talks = false;
  const talk = (on: boolean): void => {
    // Push-to-talk does nothing if the user is already unmuted.
    if (on ? !isMuted() || !permissions.allows('unmute') : !talks) return;
    talks = on;
    // Push-to-talk is temporary, so it is not saved as a preference.
    void devices.setMic(on);
  };
  return { keys: ['Space'], label: labels.talk, run: () => talk(true), release: () => talk(false) };
}
