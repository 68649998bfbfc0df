// The dialogs of a call. Their code is loaded separately from the call. Set `Call.openDialog` to open one.
import type { Component } from 'svelte';

import { mayAddSlides } from '../features/whiteboards/decks';
import { language } from '../text';
import { callShortcuts } from './bar/call-shortcuts';
import type { Call } from './call.svelte';
import { OnDemand } from './on-demand.svelte';

export interface CallDialog {
  code: OnDemand<{ default: Component<Record<string, unknown>> }>;
  /** The dialog's props, except `onclose`. */
  props: (call: Call) => Record<string, unknown>;
}

/** Checks that the props fit the component. */
function dialog<Props extends { onclose: () => void }>(
  load: () => Promise<{ default: Component<Props> }>,
  props: (call: Call) => NoInfer<Omit<Props, 'onclose'>>,
): CallDialog {
  return { code: new OnDemand(load), props } as unknown as CallDialog;
}

async function loadStreamParts(): Promise<typeof import('../features/streams/parts')> {
  const parts = await import('../features/streams/parts');
  await parts.loadTexts([language]);
  return parts;
}

/** The question of consent to a live stream comes with the code of its dialog. This also translates both. */
export const streamParts = new OnDemand(loadStreamParts);

// prettier-ignore
export const DIALOGS = {
  invitation: dialog(() => import('./invitation/InvitationDialog.svelte'), (call) => ({ call })),
  recording: dialog(() => import('../features/recordings/RecordingDialog.svelte'), ({ recordings, roster, permissions }) => ({ recordings, roster, permissions })),
  stream: dialog(() => import('../features/streams/parts'), ({ liveStream, roster, permissions, breakouts }) => ({ liveStream, roster, permissions, everyone: breakouts.everyone })),
  whiteboards: dialog(() => import('../features/whiteboards/WhiteboardsDialog.svelte'), ({ whiteboards, breakouts, roster, permissions, notices }) => ({ whiteboards, breakouts, roster, permissions, notices })),
  slides: dialog(() => import('../features/slides/SlidesDialog.svelte'), (call) => ({ whiteboards: call.whiteboards, roster: call.roster, permissions: call.permissions, notices: call.notices, onchat: (file: File) => call.chat.attachIfAllowed({ files: [file], hasFolder: false }, call.permissions), onpdf: (): void => void (call.openDialog = 'pdf') })),
  pdf: dialog(() => import('./DeckPdfDialog.svelte'), (call) => ({ call })),
  settings: dialog(() => import('./devices/SettingsDialog.svelte'), ({ devices, settingsTab }) => ({ devices, tab: settingsTab })),
  statistics: dialog(() => import('../features/quality/StatisticsDialog.svelte'), ({ meeting, roster, phase, mediaError, unavailable }) => ({ meeting, roster, isConnected: phase === 'live' && mediaError === undefined, hasPausedVideo: unavailable.paused.length > 0, isServerBusy: unavailable.isServerBusy === true })),
  encryption: dialog(() => import('../features/encryption/EncryptionDialog.svelte'), ({ encryption, roster }) => ({ encryption, roster })),
  shortcuts: dialog(() => import('./bar/ShortcutsDialog.svelte'), (call) => ({ groups: callShortcuts(call), hasSlides: mayAddSlides(call.permissions) })),
};

export type DialogName = keyof typeof DIALOGS;
