import { Api, Recap } from '@plenary/client';
import { expect, test } from 'vitest';

import { findContents, occurrenceAt } from './selection';

const FIRST = { started_at: '2030-01-01T09:00:00Z', ended_at: '2030-01-01T10:00:00Z' };
const SECOND = { started_at: '2030-01-08T09:00:00Z', ended_at: '2030-01-08T10:00:00Z' };

test.each([
  [null, SECOND, true],
  ['soon', SECOND, true],
  ['2030-01-01T09:30:00Z', FIRST, true],
  ['2030-01-01T11:30:00 02:00', FIRST, true],
  ['2030-01-02T09:00:00Z', FIRST, false],
  ['2030-01-08T08:59:00Z', SECOND, false],
])('the time %s selects its occurrence', (at, occurrence, isExact) => {
  expect(occurrenceAt([FIRST, SECOND], at)).toEqual({ occurrence, isExact });
});

/** A recap whose server has one caption and no polls, and responds to other requests with `status`. */
function recapWith(status: number): Recap {
  const fetch = (url: string): Promise<Response> =>
    Promise.resolve(
      Response.json({ data: { captions: [{}], polls: [] } }, /captions|polls/u.test(url) ? {} : { status }),
    );
  return new Recap(new Api('http://localhost/', { fetch }), 'meeting');
}

test('parts that are empty or refused are left out', async () => {
  expect(await findContents(recapWith(403), FIRST)).toEqual({ present: ['transcript'], isRestricted: true });
});

test.each([
  [[{}], undefined],
  [[{ slides: {} }], 'all'],
  [[{ slides: {} }, {}], 'some'],
])('slides are told apart from whiteboards: %j', async (whiteboards, slides) => {
  const recap = Object.assign(recapWith(403), { whiteboards: async () => whiteboards });
  expect((await findContents(recap, FIRST)).slides).toBe(slides);
});

test('a failure of the server is not mistaken for an empty part', async () => {
  await expect(findContents(recapWith(503), FIRST)).rejects.toMatchObject({ status: 503 });
});
