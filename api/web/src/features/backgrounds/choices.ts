// The backgrounds that a user can choose, and what each means to the client library.
import type { Background } from '@plenary/client';

import type { BackgroundChoice, BuiltInImage } from '../../storage/prefs';
import coast from './images/coast.svg';
import gradient from './images/gradient.svg';
import library from './images/library.svg';
import mountains from './images/mountains.svg';
import room from './images/room.svg';
import { listOwnImages } from './own-images';

export const BUILT_IN = { room, library, mountains, coast, gradient } satisfies Record<BuiltInImage, string>;

/** Returns undefined for an image that this browser no longer has. */
export async function backgroundOf(choice: BackgroundChoice): Promise<Background | undefined> {
  if (choice === 'light' || choice === 'strong') return { blur: choice };
  if (choice in BUILT_IN) return { image: BUILT_IN[choice as keyof typeof BUILT_IN] };
  const own = (await listOwnImages()).find(({ id }) => id === choice);
  return own && { image: own.file };
}
