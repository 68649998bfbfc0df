import { expect, it } from 'vitest';

import { codeIn } from './code';

it('offers the code only where it can replace the link', () => {
  expect(codeIn('https://example.org/meet/m/kfm-trqa-wdx')).toBe('kfm-trqa-wdx');
  expect(codeIn('https://example.org/m/kfm-trqa-wdx#key=abc')).toBeUndefined();
  expect(codeIn('https://example.org/m/meeting_01a2b2')).toBeUndefined();
});
