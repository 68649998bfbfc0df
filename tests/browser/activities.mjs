// Polls and questions, with a page on each of three nodes, one of which is killed while a poll is open.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { cuttable, eventually, hasShown, join, moves, signedIn, visit } from './lib/browser.mjs';
import { closePanel, hasFocus, openPanel, vote } from './lib/panels.mjs';
import { post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';

const shared = useCluster(3);

const seesVoters = (page, who, words) =>
  eventually(`${who} sees: ${words}`, page, (expected) => document.querySelector('[data-testid=voters]')?.textContent.includes(expected), words);

test('polls that were loaded later stay when the call continues with another session', async () => {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Many polls', meeting_type: 'instant', guests_allowed: true }, token);
  const write = (question) => post(origin, `/api/meeting/${id}/polls`, { question, options: ['Yes', 'No'], status: 'draft' }, token);
  // Nodes send 24 KB of them by themselves, and others in pages of 50.
  const count = 60;
  for (let number = 1; number <= count; number++) await write(`${number}: ${'Why? '.repeat(90)}`);
  const prepare = async (page) => {
    await signedIn(token)(page);
    await cuttable(page);
  };
  const ada = await join(await visit(shared.browser, `${origin}/m/${id}`, { prepare, devices: false }), 'Ada');
  const shows = (expected) => eventually(`${expected} polls are there`, ada, (expected) => document.querySelectorAll('[data-testid=poll]').length === expected, expected);
  await openPanel(ada, 'activities');
  assert.ok((await ada.getByTestId('poll').count()) < count);
  await ada.getByTestId('more-polls').click();
  await shows(count);

  await ada.evaluate(() => {
    const polls = () => document.querySelectorAll('[data-testid=poll]').length;
    window.fewest = polls();
    new MutationObserver(() => (window.fewest = Math.min(window.fewest, polls()))).observe(document.body, { childList: true, subtree: true });
  });
  await moves(ada, 'Ada', () => ada.evaluate(() => window.cut()));
  // Its notification comes after those with which the session begins.
  await write('And now?');
  await shows(count + 1);
  assert.equal(await ada.evaluate(() => window.fewest), count);
  assert.deepEqual(ada.faults, []);
  await ada.context().close();
});

test('votes count once and the poll stays open when a node is killed', async () => {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Quiz', meeting_type: 'instant', guests_allowed: true }, token);
  const [one, two, three] = shared.cluster.nodes.map(({ origin }) => `${origin}/m/${id}`);
  const ada = await join(await visit(shared.browser, one, { prepare: signedIn(token), devices: false }), 'Ada');
  const bob = await join(await visit(shared.browser, two, { devices: false }), 'Bob');
  const cleo = await join(await visit(shared.browser, three, { devices: false }), 'Cleo');

  // The host writes a poll with the keyboard alone.
  await openPanel(ada, 'activities');
  await ada.getByTestId('new-poll').press('Enter');
  await ada.keyboard.type('Which day?');
  await ada.getByTestId('poll-option').first().fill('Monday');
  // What she has begun is still there after a look at the chat.
  await openPanel(ada, 'chat');
  await openPanel(ada, 'activities');
  assert.equal(await ada.getByTestId('poll-question').inputValue(), 'Which day?');
  await ada.getByTestId('poll-option').last().fill('Friday');
  // The keys with which an input method confirms or discards a word, as Chromium and as Safari send them, do nothing else.
  for (const key of ['Enter', 'Escape']) {
    for (const sign of [{ isComposing: true }, { keyCode: 229 }]) await ada.getByTestId('poll-option').last().dispatchEvent('keydown', { key, ...sign });
  }
  assert.equal(await ada.getByTestId('poll-option').count(), 2);
  await ada.keyboard.press('Enter');
  await ada.keyboard.type('Sunday');
  await ada.getByRole('button', { name: 'Move Sunday up' }).press('Enter');
  await ada.getByTestId('save-poll').press('Enter');
  await eventually('the focus is on the list again', ada, () => document.activeElement.dataset.testid === 'new-poll');
  await Promise.all([bob, cleo].map((page) => hasShown(page, 'notices', 'Which day?')));
  await eventually('Bob is reminded', bob, () => document.querySelector('[data-testid=open-activities]').ariaLabel.includes('1 new'));

  await openPanel(bob, 'activities');
  assert.deepEqual(await bob.locator('[data-testid=vote] label').allTextContents().then((all) => all.map((text) => text.trim())), ['Monday', 'Sunday', 'Friday']);
  await bob.getByLabel('Sunday').press('Space');
  await bob.getByTestId('submit-vote').press('Enter');
  await bob.getByTestId('counted').waitFor();
  await hasFocus(bob, '[data-testid=poll]');
  await seesVoters(ada, 'Ada', '1 person voted');

  // Cleo votes just when her node fails.
  await openPanel(cleo, 'activities');
  await cleo.getByLabel('Friday').click();
  await closePanel(cleo);
  await openPanel(cleo, 'activities');
  assert.ok(await cleo.getByLabel('Friday').isChecked(), 'she has chosen, and not voted yet');
  await shared.cluster.kill(3);
  await cleo.getByTestId('submit-vote').click();
  await seesVoters(ada, 'Ada', '2 people voted');
  await cleo.getByTestId('counted').waitFor();
  assert.equal(await ada.locator('[data-testid=poll]').getAttribute('data-status'), 'open');
  await eventually('Cleo is back', cleo, () => window.plenary.debug().state === 'live');

  await bob.getByTestId('change-vote').click();
  await bob.getByLabel('Friday').click();
  await bob.getByTestId('submit-vote').click();
  // The host has no ballot and no reminder until she chooses to vote.
  assert.deepEqual([await ada.getByTestId('vote').count(), (await ada.getByTestId('tab-polls').textContent()).trim()], [0, 'Polls']);
  await vote(ada, 'Which day?', 'Monday');
  await seesVoters(ada, 'Ada', '3 people voted');
  await ada.getByTestId('close-poll').press('Enter');
  await hasFocus(ada, '[data-testid=poll][data-status=closed]');
  for (const [page, who] of [[bob, 'Bob'], [cleo, 'Cleo']]) {
    await seesVoters(page, who, '3 people voted');
    const results = await page.getByTestId('result').allTextContents();
    assert.deepEqual(results, ['1 vote, 33%', '0 votes, 0%', '2 votes, 67%']);
  }

  await cleo.getByTestId('tab-questions').click();
  await cleo.getByTestId('question-text').fill('Will there be slides?');
  await cleo.getByTestId('ask').click();
  await ada.getByTestId('tab-questions').click();
  await bob.getByTestId('tab-questions').click();
  await bob.getByTestId('upvote').click();
  await eventually('the vote counts', ada, () => document.querySelector('[data-testid=upvote]')?.textContent.trim() === '1');
  await ada.getByTestId('write-answer').click();
  await ada.getByTestId('answer-text').fill('Yes, tomorrow.');
  await ada.getByTestId('tab-polls').click();
  await ada.getByTestId('tab-questions').click();
  await ada.getByTestId('send-answer').click();
  await cleo.getByTestId('answer').getByText('Yes, tomorrow.').waitFor();
  assert.deepEqual([ada, bob, cleo].flatMap(({ faults }) => faults), []);
  await Promise.all([ada, bob, cleo].map((page) => page.context().close()));
});
