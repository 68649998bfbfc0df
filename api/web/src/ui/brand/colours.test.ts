import { expect, it } from 'vitest';

import tokens from '../../styles/tokens.css?raw';
import { accentsOf, contrast } from './colours';

const BACKGROUNDS = ['ground', 'surface', 'sunken', 'tile', 'warn-soft', 'danger-soft', 'on-accent'];

/** The same colours in each run, from a linear congruential generator. */
function someColours(count: number): string[] {
  let state = 43;
  return Array.from({ length: count }, () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return `#${(state >>> 8).toString(16).padStart(6, '0')}`;
  });
}

it('computes the contrasts that WCAG gives', () => {
  expect(contrast('#000000', '#ffffff')).toBeCloseTo(21);
  expect(contrast('#ffffff', '#767676')).toBeCloseTo(4.54, 2);
});

it.each([
  ['light', 0],
  ['dark', 1],
] as const)('keeps links and buttons readable with any colour in the %s theme', (theme, place) => {
  const styles = tokens.split("data-theme='dark'")[place] ?? '';
  const backgrounds = BACKGROUNDS.map((name) => new RegExp(`--${name}: (#\\w{6});`, 'u').exec(styles)?.[1] ?? '');
  const isReadable = (text: string): boolean => backgrounds.every((background) => contrast(text, background) >= 4.5);
  const colours = ['#000000', '#ffffff', '#ffff00', '#0000ff', '#808080', ...someColours(500)];
  expect(colours.filter((colour) => !Object.values(accentsOf(colour, theme)).every(isReadable))).toEqual([]);
});

it('leaves a readable colour as it is', () => {
  expect(accentsOf('#7a1f5c', 'light').accent).toBe('#7a1f5c');
  expect(accentsOf('#ffd000', 'dark').accent).toBe('#ffd000');
});
