// Arrow keys on right-to-left pages.

const MIRRORED: Partial<Record<string, string>> = { ArrowLeft: 'ArrowRight', ArrowRight: 'ArrowLeft' };

/** The event's key as on a left-to-right page, so that `ArrowRight` always means the next item. */
export function logicalKey({ key, target }: KeyboardEvent): string {
  const isMirrored = target instanceof Element && getComputedStyle(target).direction === 'rtl';
  return isMirrored ? (MIRRORED[key] ?? key) : key;
}
