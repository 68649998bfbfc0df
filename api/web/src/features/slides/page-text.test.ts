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

it('cuts a long text between characters', () => {
  expect(textOf([{ str: `a${'😀'.repeat(2000)}`, hasEOL: false }])).toBe(`a${'😀'.repeat(999)}`);
});
