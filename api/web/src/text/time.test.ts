import { expect, it } from 'vitest';

import { duration } from './time';

it.each([
  [0, '0 sec'],
  [59.6, '1 min'],
  [3599, '1 hr'],
  [3900, '1 hr 5 min'],
])('%d seconds are %s', (seconds, text) => expect(duration(seconds)).toBe(text));
