// Puts a weak connection into words.
import type { Weakness } from '@plenary/client';

import { weakConnectionText } from './en';

export type WeaknessKind = 'uplink' | 'downlink' | 'both' | 'delay';

/** Loss is named before delay, because it disturbs more. */
export function kindOf({ uplink, downlink }: Weakness): WeaknessKind {
  if (uplink) return downlink ? 'both' : 'uplink';
  return downlink ? 'downlink' : 'delay';
}

/** `name` is undefined for the user's own connection. */
export function describeWeakness(weakness: Weakness, name: string | undefined): string {
  const kind = kindOf(weakness);
  return name === undefined ? weakConnectionText.own[kind] : weakConnectionText.other[kind](name);
}
