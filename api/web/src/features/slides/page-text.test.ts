import { expect, it } from 'vitest';

import { textOf } from './page-text';

it('keeps the lines of a page, without control characters', () => {
  const runs = [
    { str: 'Heat', hasEOL: false },
    { str: '\u0000engines', hasEOL: true },
    { str: 'Carnot', hasEOL: true },
  ];
  expect(textOf(runs)).toBe('Heat engines\nCarnot');
});

it('replaces presentation forms with their letters, but keeps exponents', () => {
  expect(textOf([{ str: '\uFEF3\uFEE8\uFEDC\uFEB4\uFEAE \uFB01t m²', hasEOL: false }])).toBe('ينكسر fit m²');
});

it('cuts a long text between characters', () => {
  expect(textOf([{ str: `a${'😀'.repeat(2000)}`, hasEOL: false }])).toBe(`a${'😀'.repeat(999)}`);
});

/** One line, whose runs are painted `step` apart. */
const painted = (texts: string[], step = 10): string =>
  textOf(texts.map((str, index) => ({ str, hasEOL: false, transform: [9, 0, 0, 9, 500 + index * step, 40] })));

it('reads Arabic from the right, and the numbers and Latin words in it from the left', () => {
  const [lesson, heat] = ['درس', 'الحرارة'];
  const letters = (word: string): string[] => [...word].reverse();
  expect(painted([...letters(heat), ' ', '١', '٢', ' ', ...letters(lesson)])).toBe(`${lesson} ١٢ ${heat}`);
  expect(painted(['Otto', ' ', 'AG', ' ', heat, ' ', lesson])).toBe(`${lesson} ${heat} Otto AG`);
  expect(painted(['Heat is', ' ', ...letters(heat), ' ', 'in Arabic'])).toBe(`Heat is ${heat} in Arabic`);
  expect(painted([lesson, ' ', heat], -10)).toBe(`${lesson} ${heat}`);
});
