// The numbers and the code of a meeting as text, and what keeps callers out. Pure.
import type { DialIn, PlannedMeeting } from '@plenary/client';

import { language } from '../../text';
import { directionOf } from '../../text/locale';
import { telephoneText as words } from './en-live';

/** The settings that decide whether callers can get in. */
interface Entry {
  admitsGuests: boolean;
  isEncrypted: boolean;
  needsRegistration: boolean;
}

export type Obstacle = keyof typeof words.obstacles;

/** A learning platform creates its rooms without `guests_allowed`, and they can still admit callers. */
export const isPlatformRoom = ({ creator_id: creator }: PlannedMeeting): boolean =>
  /^plenary-app:[^:]*$/u.test(creator);

export function obstacleOf({ admitsGuests, isEncrypted, needsRegistration }: Entry): Obstacle | undefined {
  if (isEncrypted) return 'encryption';
  if (needsRegistration) return 'registration';
  return admitsGuests ? undefined : 'guests';
}

/** A code in groups of four digits. */
export const grouped = (code: string): string => code.replace(/\d{4}(?=\d)/gu, '$& ');

/** A paragraph to paste into a message. */
export function dialInText({ code, numbers }: DialIn): string {
  // Without a left-to-right mark, groups of digits appear in reverse order in a right-to-left text.
  const mark = directionOf(language) === 'rtl' ? '\u200e' : '';
  return [
    words.invitation.code(mark + grouped(code)),
    ...numbers.map(({ number, label, url }) => `${mark}${number}${label && ` (${label})`}: ${url}`),
    words.keys,
  ].join('\n');
}
