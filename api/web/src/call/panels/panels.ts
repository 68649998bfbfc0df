// The side panels of a call. Each has a button in the bar, a shortcut and a badge.
import { canModerate, mayEditNotes } from '@plenary/client';

import { breakoutsText } from '../../features/breakouts/en';
import { CAPTIONS } from '../../features/captions/captions.svelte';
import { captionsText } from '../../features/captions/en';
import { CHAT } from '../../features/chat/chat.svelte';
import { chatText } from '../../features/chat/en';
import { everyoneText } from '../../features/moderation/en';
import { notesText } from '../../features/notes/en';
import { NOTES } from '../../features/notes/notes.svelte';
import { peopleText } from '../../features/participants/en';
import { text } from '../../text';
import type { IconName } from '../../ui/icons';
import type { Call } from '../call.svelte';
import { OnDemand, withTexts } from '../on-demand.svelte';

export type ActivityTab = 'polls' | 'questions';

export interface Panel {
  name: string;
  title: string;
  icon: IconName;
  /** The panel's shortcut key, an upper-case letter. */
  shortcut: string;
  /** The number of new or unanswered items. */
  badge: (call: Call) => number;
  /** Whether the user is offered the panel now. By default, they always are. */
  isAvailable?: (call: Call) => boolean;
  /** The panel is listed in the "More" menu instead of the bar. */
  isInMenu?: true;
  /** On phones, the panel opens at full height instead of leaving room for the video. */
  isTall?: true;
  /** The test id of its button, instead of `open-NAME`. */
  testid?: string;
}

/** The panels, in the order of their buttons. */
export const PANELS: readonly Panel[] = [
  {
    name: NOTES,
    title: notesText.title,
    icon: 'notes',
    shortcut: 'N',
    badge: () => 0,
    isAvailable: ({ notes, permissions, roster }) =>
      notes.current !== undefined || mayEditNotes(permissions.settings, roster.self),
    isTall: true,
    testid: 'notes-button',
  },
  {
    name: 'host',
    title: everyoneText.title,
    icon: 'shield',
    shortcut: 'K',
    badge: () => 0,
    isAvailable: ({ roster }) => canModerate(roster.self),
    isTall: true,
  },
  { name: 'people', title: peopleText.title, icon: 'people', shortcut: 'P', badge: peopleBadge },
  {
    name: CHAT,
    title: chatText.title,
    icon: 'chat',
    shortcut: 'C',
    badge: ({ chat }) => chat.unread.length + chat.failed.length,
    isTall: true,
  },
  {
    name: 'activities',
    title: text.activities.title,
    icon: 'poll',
    shortcut: 'A',
    badge: activitiesBadge,
    // Each person has one vote, which is on their first device.
    isAvailable: ({ sound }) => !sound.isSecondDevice,
  },
  {
    name: 'breakouts',
    title: breakoutsText.title,
    icon: 'rooms',
    shortcut: 'R',
    badge: () => 0,
    isAvailable: ({ roster, breakouts }) => canModerate(roster.self) || breakouts.rooms.length > 0,
    isInMenu: true,
    isTall: true,
  },
  {
    name: CAPTIONS,
    title: captionsText.title,
    icon: 'captions',
    shortcut: 'T',
    badge: () => 0,
    isAvailable: hasCaptions,
    isInMenu: true,
  },
];

export const availablePanels = (call: Call): Panel[] =>
  PANELS.filter(({ isAvailable }) => isAvailable?.(call) !== false);

export const otherPanels = new OnDemand(() => import('./other-panels').then(withTexts));

/** For hosts: the number of waiting people and raised hands. */
function peopleBadge(call: Call): number {
  return canModerate(call.roster.self) ? call.moderation.waiting + call.roster.hands.length : 0;
}

/** Whether captions exist, or the user may type them. */
function hasCaptions({ captions, roster: { self } }: Call): boolean {
  return captions.isAvailable || canModerate(self) || self?.may_caption === true;
}

/** Unanswered polls and, for hosts, new questions. */
function activitiesBadge({ polls, questions }: Call): number {
  return polls.unanswered + questions.unseen;
}
