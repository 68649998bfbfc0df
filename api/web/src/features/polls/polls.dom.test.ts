import type { PollInfo } from '@plenary/client';
import { cleanup, fireEvent, screen, waitFor } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { failOver, joinAs, MEETING, push } from '../../testing/call';
import { click, clickRole, fill, hasFocus, isGone, press, shows, textsOf, user, valueOf } from '../../testing/page';
import { server } from '../../testing/server';

const DAYS = ['Monday', 'Sunday', 'Friday'];
const POLL: PollInfo = {
  id: 'poll_1',
  question: 'Which day?',
  options: DAYS.map((text) => ({ text })),
  kind: 'single',
  anonymous: false,
  results_for: 'everyone_afterwards',
  status: 'open',
};
const VOTE = `PUT ${MEETING}/polls/poll_1/vote`;

it('lets a host write a poll with the keyboard, and keeps the draft while the chat is open', async () => {
  await joinAs('host');
  await user.keyboard('a');
  await press('new-poll', '{Enter}Which day?{Tab}{Tab}Monday');
  await click('open-chat', 'open-activities');
  expect(await valueOf('poll-question')).toBe('Which day?');
  const second = screen.getByLabelText('Option 2');
  await user.type(second, 'Friday');
  // An input method confirms or discards a word with these keys. Chromium and Safari mark them differently.
  for (const key of ['Enter', 'Escape'])
    for (const mark of [{ isComposing: true }, { keyCode: 229 }]) await fireEvent.keyDown(second, { key, ...mark });
  expect(textsOf('poll-option')).toHaveLength(2);
  await user.keyboard('{Enter}Sunday');
  screen.getByLabelText('Move Sunday up').focus();
  await user.keyboard('{Enter}');
  await press('save-poll', '{Enter}');
  expect(await server.received(`POST ${MEETING}/polls`)).toEqual({
    ...POLL,
    id: undefined,
    status: undefined,
    options: DAYS.map((text) => ({ text, correct: false })),
  });
  await hasFocus('new-poll');
});

it('saves a quiz only once it has a correct answer', async () => {
  await joinAs('host');
  await push({ type: 'polls', polls: [POLL] });
  await click('open-activities', 'poll-menu', 'action-copy-poll');
  await fill({ 'poll-kind': 'multiple', 'poll-results-for': 'hosts' });
  await click('poll-quiz', 'poll-anonymous', 'save-draft');
  expect(textsOf('poll-form', '[role=alert]').join()).toContain('correct');
  await clickRole('checkbox', /Sunday/u);
  await click('save-draft');
  expect(await server.received(`POST ${MEETING}/polls`)).toMatchObject({
    kind: 'multiple',
    results_for: 'hosts',
    anonymous: true,
    status: 'draft',
    options: [{ correct: false }, { correct: true }, { correct: false }],
  });
});

it('announces a poll, keeps a choice while the panel is closed, and lets an attendee change their vote', async () => {
  await joinAs('attendee');
  await push({ type: 'polls', polls: [POLL] });
  await shows('notices', 'Which day?');
  expect(screen.getByTestId('open-activities').getAttribute('aria-label')).toContain('1 new');
  await click('open-activities');
  expect(textsOf('vote', 'label')).toEqual(DAYS);
  screen.getByLabelText('Sunday').focus();
  await user.keyboard(' ');
  await click('close-panel', 'open-activities');
  expect(screen.getByLabelText('Sunday')).toHaveProperty('checked', true);
  await press('submit-vote', '{Enter}');
  expect(await server.received(VOTE)).toEqual({ choices: [1] });
  await screen.findByTestId('counted');
  await hasFocus('poll');

  await click('change-vote');
  await clickRole('radio', 'Friday');
  await click('submit-vote');
  expect(await server.received(VOTE)).toEqual({ choices: [2] });
});

it('keeps a ballot on screen until it is answered, without taking the focus from the chat', async () => {
  await joinAs('attendee');
  await click('open-chat');
  const field = await screen.findByRole('textbox');
  await user.type(field, 'Hel');
  await push({ type: 'polls', polls: [POLL, { ...POLL, id: 'poll_2', question: 'Which room?' }] });
  await shows('poll-prompt', 'Which day?');
  await user.keyboard('lo');
  expect(field).toHaveProperty('value', 'Hello');
  await clickRole('radio', 'Friday');
  await click('submit-vote');
  expect(await server.received(VOTE)).toEqual({ choices: [2] });
  await shows('poll-prompt', 'Which room?');
  await push({ type: 'polls', polls: [{ ...POLL, id: 'poll_2', status: 'closed' }] });
  await isGone('poll-prompt');
});

it('shows a ballot again after a reload, unless it was dismissed', async () => {
  const reload = async (): Promise<void> => {
    cleanup();
    await joinAs('attendee');
    await push({ type: 'polls', reset: true, polls: [POLL] });
  };
  await reload();
  await reload();
  await click('dismiss-poll');
  expect(textsOf('poll-prompt')).toEqual([]);
  await reload();
  expect(textsOf('poll-prompt')).toEqual([]);
});

it('gives a host a ballot only on request, and shows the results of a closed poll', async () => {
  await joinAs('host');
  await push({ type: 'polls', polls: [POLL] });
  expect(textsOf('poll-prompt')).toEqual([]);
  await click('open-activities');
  expect([textsOf('vote'), textsOf('tab-polls')]).toEqual([[], ['Polls']]);
  await click('panel-menu');
  await screen.findByTestId('action-download-polls');
  await click('poll-menu', 'action-cast-vote');
  await clickRole('radio', 'Monday');
  await click('submit-vote');
  expect(await server.received(VOTE)).toEqual({ choices: [0] });

  await press('close-poll', '{Enter}');
  expect(await server.received(`PATCH ${MEETING}/polls/poll_1`)).toEqual({ status: 'closed' });
  await push({ type: 'polls', polls: [{ ...POLL, status: 'closed', results: { voters: 3, votes: [1, 0, 2] } }] });
  await hasFocus('poll');
  await shows('voters', '3 people voted');
  expect(textsOf('result')).toEqual(['1 vote, 33%', '0 votes, 0%', '2 votes, 67%']);
});

it('keeps the polls that it has loaded when the call continues with another session', async () => {
  const polls = ['poll_1', 'poll_2', 'poll_3'].map((id) => ({ ...POLL, id }));
  const beginSession = () => push({ type: 'polls', reset: true, more: true, polls: [POLL] });
  const call = await joinAs('host');
  server.respond(`GET ${MEETING}/polls`, { polls: polls.slice(0, 2) });
  await beginSession();
  await click('open-activities');
  expect(textsOf('poll')).toHaveLength(1);
  await click('more-polls');
  await waitFor(() => expect(textsOf('poll')).toHaveLength(2));
  const cards = screen.getAllByTestId('poll');

  server.respond(`GET ${MEETING}/polls`, { polls });
  await failOver(call);
  await beginSession();
  await waitFor(() => expect(textsOf('poll')).toHaveLength(3));
  expect(cards.map(({ isConnected }) => isConnected)).toEqual([true, true]);
});
