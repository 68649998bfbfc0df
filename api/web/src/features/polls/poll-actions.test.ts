import type { PollInfo } from '@plenary/client';
import { expect, it } from 'vitest';

import { actionsOf } from './poll-actions';

const poll = (more: Partial<PollInfo>): PollInfo => ({
  id: 'poll',
  question: 'Which day?',
  kind: 'single',
  options: [],
  anonymous: false,
  results_for: 'hosts',
  status: 'open',
  ...more,
});

it("makes the next step of a poll the host's only button", () => {
  const steps = [
    poll({ status: 'draft' }),
    poll({ status: 'open' }),
    poll({ status: 'closed' }),
    poll({ status: 'closed', results_for: 'everyone_afterwards' }),
  ];
  expect(steps.map((step) => actionsOf(step, true, true).primary)).toEqual([
    'start-poll',
    'close-poll',
    'share-results',
    undefined,
  ]);
});

it('lets attendees change or withdraw their vote only while the poll is open', () => {
  expect(actionsOf(poll({ voted: true }), false, false)).toEqual({ primary: 'change-vote', menu: ['withdraw-vote'] });
  expect(actionsOf(poll({ voted: true, status: 'closed' }), false, false)).toEqual({ primary: undefined, menu: [] });
});

it("doesn't reopen the poll of an earlier occurrence", () => {
  const earlier = poll({ status: 'closed', earlier: true });
  expect(actionsOf(earlier, true, true).menu).toEqual(['who-voted', 'copy-poll', 'delete']);
});

it("doesn't offer an acting host the names of the voters", () => {
  for (const status of ['open', 'closed'] as const) {
    expect(actionsOf(poll({ status }), true, true).menu).toContain('who-voted');
    expect(actionsOf(poll({ status }), true, false).menu).not.toContain('who-voted');
  }
});
