// The initials and colours of avatars. There are ten hues, each in a dark and in a light shade.

export interface AvatarColour {
  background: string;
  /** The colour of the initials. */
  text: string;
}

const DARK = [
  '#9a4447',
  '#934f10',
  '#786104',
  '#506f1c',
  '#067553',
  '#007176',
  '#026b98',
  '#4d5da4',
  '#754f95',
  '#8f4573',
];
const LIGHT = [
  '#feaaa9',
  '#f6b384',
  '#dbc276',
  '#b1d18a',
  '#83d9b3',
  '#6bd8de',
  '#82cefc',
  '#b0c1fe',
  '#d6b3f6',
  '#f3aad4',
];

export const AVATAR_COLOURS: readonly AvatarColour[] = [
  ...DARK.map((background) => ({ background, text: '#ffffff' })),
  ...LIGHT.map((background) => ({ background, text: '#171a20' })),
];

/** A name without what follows it in brackets, such as a guest's mark or a namesake's number. */
function plain(name: string): string {
  const visible = name.replace(/\p{Cf}/gu, '').trim();
  return visible.replace(/(?<=\S)\s*[(（].*[)）]$/u, '');
}

/** One or two letters for a tile without video. */
export function initials(name: string): string {
  const words = plain(name).split(/\s+/u).filter(Boolean);
  const first = words[0];
  if (first === undefined) return '?';
  // A caller's name is a masked number.
  if (first === '••••') return '#';
  const last = words.length > 1 ? words.at(-1) : undefined;
  return [first, last]
    .map((word) => (word === undefined ? '' : ([...word][0] ?? '')))
    .join('')
    .toLocaleUpperCase();
}

/** A person's colour. It follows from the name, since an account, an invitation and a call have nothing else in common. */
export function colourOf(name: string): AvatarColour | undefined {
  let hash = 0;
  for (const char of plain(name).toLowerCase()) hash = (Math.imul(hash, 31) + (char.codePointAt(0) ?? 0)) >>> 0;
  return AVATAR_COLOURS[hash % AVATAR_COLOURS.length];
}
