import { expect, it } from 'vitest';

import { titleOfChapter } from './titles';

it('does not call slides a whiteboard', () => {
  const titleOf = (name: string | null): string =>
    titleOfChapter({ key: '', kind: 'whiteboard', participant: '', name, missing: null, start_ms: 0, end_ms: 1 });
  expect([titleOf('Lecture'), titleOf(null)]).toEqual(['Lecture', 'Whiteboard or slides']);
});
