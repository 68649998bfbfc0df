import { expect, it } from 'vitest';

import { span } from '../../testing/recordings';
import { withCut } from './cuts';

it('keeps cuts in order and apart, whichever end is marked first', () => {
  const cuts = [span(1, 2), span(5, 6), span(8, 9)];
  expect(withCut(cuts, 4000.2, 3000)).toEqual([span(1, 2), span(3, 4), span(5, 6), span(8, 9)]);
  expect(withCut(cuts, 2000, 5500)).toEqual([span(1, 6), span(8, 9)]);
  expect(withCut(cuts, 7000, 7000)).toEqual(cuts);
});
