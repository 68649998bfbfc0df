import { screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { joinAs, MEETING, push, setSettings, STARTED_AT } from '../../testing/call';
import { click, fill, shows, textsOf } from '../../testing/page';
import { server } from '../../testing/server';

const QUESTION = {
  id: 'question_1',
  text: 'Will there be slides?',
  asked_at: STARTED_AT,
  status: 'open',
  votes: 0,
} as const;

it('lets an attendee ask anonymously and upvote', async () => {
  await joinAs('attendee');
  await click('open-activities', 'tab-questions', 'question-anonymous');
  await fill({ 'question-text': QUESTION.text });
  await click('ask');
  expect(await server.received(`POST ${MEETING}/questions`)).toEqual({ text: QUESTION.text, anonymous: true });
  await push({ type: 'questions', questions: [QUESTION] });
  await click('upvote');
  await server.received(`PUT ${MEETING}/questions/question_1/vote`);
  await push({ type: 'questions', votes: { question_1: 1 } });
  expect([textsOf('upvote'), textsOf('write-answer')]).toEqual([['1'], []]);
});

it('offers an attendee only the ways of asking that the host allows', async () => {
  await joinAs('attendee');
  await click('open-activities', 'tab-questions', 'question-anonymous');
  await setSettings({ denied: ['ask_anonymously'] });
  expect(screen.getByTestId<HTMLInputElement>('question-anonymous').checked).toBe(true);
  await shows(
    'question-needs-name',
    "The host doesn't allow anonymous questions. Clear the box to ask with your name.",
  );
  await click('question-anonymous');
  await shows('question-named', 'Everyone sees your name with your question.');
  await setSettings({ denied: ['ask'] });
  await shows('questions-denied', "The host doesn't let attendees ask questions.");
  expect(textsOf('ask')).toEqual([]);
});

it('shows thousands of votes as the name of their button has them', async () => {
  await joinAs('attendee');
  await push({ type: 'questions', questions: [{ ...QUESTION, votes: 5000 }] });
  await click('open-activities', 'tab-questions');
  await shows('upvote', '5,000');
  expect(screen.getByTestId('upvote').getAttribute('aria-label')).toContain('5,000');
});

it("keeps a host's answer while the polls are open, and sends it", async () => {
  const change = { status: 'answered', answer: 'Yes, tomorrow.' } as const;
  await joinAs('host');
  await push({ type: 'questions', questions: [QUESTION] });
  await click('open-activities', 'write-answer');
  await fill({ 'answer-text': change.answer });
  await click('tab-polls', 'tab-questions', 'send-answer');
  expect(await server.received(`PATCH ${MEETING}/questions/question_1`)).toEqual(change);
  await push({ type: 'questions', questions: [{ ...QUESTION, ...change }] });
  await shows('answer', change.answer);
});
