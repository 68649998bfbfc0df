// Derives readable accent colours from any brand colour.

/** Red, green and blue from 0 to 255. */
type Rgb = number[];

/** The minimum contrast of text (WCAG 2.2 §1.4.3). */
const MIN_CONTRAST = 4.5;

/**
 * For each theme in `tokens.css`: the background on which the accent is hardest to read, and the colour towards which
 * the accent moves until it is readable there.
 */
const THEMES = {
  light: { background: '#dfe3ea', towards: '#000000' },
  dark: { background: '#352a12', towards: '#ffffff' },
};

export type Theme = keyof typeof THEMES;

function parse(colour: string): Rgb {
  return [1, 3, 5].map((start) => Number.parseInt(colour.slice(start, start + 2), 16));
}

function mix(from: string, to: string, share: number): string {
  const target = parse(to);
  const channels = parse(from).map((value, place) => Math.round(value + ((target[place] ?? value) - value) * share));
  return `#${channels.map((value) => value.toString(16).padStart(2, '0')).join('')}`;
}

function luminance(colour: string): number {
  const linear = (value: number): number => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4);
  const [red = 0, green = 0, blue = 0] = parse(colour).map((value) => linear(value / 255));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/** The contrast ratio of two `#rrggbb` colours, from 1 to 21. */
export function contrast(one: string, other: string): number {
  const both = [luminance(one) + 0.05, luminance(other) + 0.05];
  return Math.max(...both) / Math.min(...both);
}

/** The accent and its hover shade for a `#rrggbb` colour. A colour that is readable already stays as it is. */
export function accentsOf(colour: string, theme: Theme): { accent: string; strong: string } {
  const { background, towards } = THEMES[theme];
  let accent = colour;
  for (let percent = 1; contrast(accent, background) < MIN_CONTRAST; percent++)
    accent = mix(colour, towards, percent / 100);
  return { accent, strong: mix(accent, towards, 0.2) };
}
