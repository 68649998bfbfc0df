// The chat, with a page on each of three nodes, one of which is killed.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';

import { eventually, hasShown, join, visit } from './lib/browser.mjs';
import { act, address, chatField as field, closePanel, say, showsMessages as shows } from './lib/panels.mjs';
import { post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';

const shared = useCluster(3);

const open = async (index, name) => join(await visit(shared.browser, shared.cluster.nodes[index].url, { devices: false }), name);

test('people write to each other on all nodes, also after a crash', async () => {
  const [ada, bob] = [await open(0, 'Ada'), await open(1, 'Bob')];
  await ada.keyboard.press('c');
  await field(ada).pressSequentially('Good <b>morning</b>, see https://example.org/a');
  await ada.keyboard.press('Shift+Enter');
  await ada.keyboard.type('and more');
  await ada.keyboard.press('Enter');
  const first = 'Good <b>morning</b>, see https://example.org/a\nand more';
  await shows(ada, 'Ada', [first]);
  const link = ada.getByRole('link', { name: 'https://example.org/a' });
  assert.deepEqual([await link.getAttribute('href'), await link.getAttribute('rel')], ['https://example.org/a', 'noopener noreferrer nofollow']);

  // Bob has the panel closed: a notice, a number, and a mark where he has to begin.
  await hasShown(bob, 'notices', 'Good <b>morning</b>');
  await bob.getByRole('button', { name: 'Chat (1 new)' }).click();
  await bob.getByTestId('new-messages').waitFor();
  await bob.getByRole('button', { name: 'Chat', exact: true }).waitFor();
  await field(bob).pressSequentially('h');
  await hasShownTyping(ada, 'Bob is typing…');
  await say(bob, 'hello');
  await shows(ada, 'Ada', [first, 'hello']);
  await hasShown(ada, 'chat-announcement', 'Bob: hello');

  // Cleo comes later and reads everything from the beginning, but not what is private.
  await address(bob, 'Ada');
  await say(bob, 'psst');
  await shows(ada, 'Ada', [first, 'hello', 'psst']);
  const cleo = await open(2, 'Cleo');
  await cleo.keyboard.press('c');
  await shows(cleo, 'Cleo', [first, 'hello']);

  await act(cleo, 'hello', 'Thumbs up');
  await ada.getByRole('button', { name: '👍 1' }).click();
  await bob.getByRole('button', { name: '👍 2' }).waitFor();
  await act(cleo, 'hello', 'Reply');
  await field(cleo).pressSequentially('@bo');
  await cleo.getByTestId('mentions').getByText('Bob').waitFor();
  await cleo.keyboard.press('Enter');
  await cleo.keyboard.type('hi');
  await cleo.keyboard.press('Enter');
  await shows(ada, 'Ada', [first, 'hello', 'psst', '@Bob hi']);
  assert.equal(await ada.getByTestId('quote').textContent(), 'Bob hello');
  await bob.locator('.mention', { hasText: '@Bob hi' }).waitFor();

  await act(bob, 'hello', 'Edit');
  await say(bob, 'hello all');
  await act(ada, 'Good', 'Delete');
  await ada.getByTestId('confirm-delete').click();
  await shows(cleo, 'Cleo', ['Message deleted', 'hello all', '@Bob hi']);

  // Cleo's node is killed while she writes. Nothing is missing, and nothing is there twice.
  await field(cleo).fill('from the other side');
  await shared.cluster.kill(3);
  await cleo.keyboard.press('Enter');
  await address(bob, 'Everyone');
  await say(bob, 'still there?');
  const hasBoth = () => ['from the other side', 'still there?'].every((words) => document.querySelector('[data-testid=chat-messages]').textContent.includes(words));
  await Promise.all([ada, bob, cleo].map((page) => eventually('both messages are there', page, hasBoth)));
  await eventually('nothing is left to send', cleo, () => document.querySelector('[data-testid=outgoing]') === null);
  const [atAda, atCleo] = await Promise.all([ada, cleo].map((page) => page.locator('[data-testid=message] .text p').allTextContents()));
  assert.deepEqual(atAda, ['hello all', 'psst', ...atCleo.slice(1)]);
  assert.equal(atCleo.length, 4, JSON.stringify(atCleo));

  await ada.getByTestId('panel-menu').click();
  const [download] = await Promise.all([ada.waitForEvent('download'), ada.getByTestId('action-save-text').click()]);
  assert.match(await readFile(await download.path(), 'utf8'), /Bob to Ada, privately: psst/u);
  assert.deepEqual([...ada.faults, ...bob.faults, ...cleo.faults], []);
  await Promise.all([ada, bob, cleo].map((page) => page.context().close()));
});

test('messages reach the one who was chosen among people with the same name, or say that they do not', async () => {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Host' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Namesakes', meeting_type: 'instant', guests_allowed: true }, token);
  await post(origin, `/api/meeting/${id}/start`, {}, token);
  const listen = async (name) => join(await visit(shared.browser, `${origin}/m/${id}`, { devices: false }), name);
  const [first, second, bob] = [await listen('Ada'), await listen('Ada'), await listen('Bob')];
  for (const page of [first, second, bob]) await page.keyboard.press('c');
  await address(bob, 'Ada (2)');
  await say(bob, 'for the second one');
  await address(bob, 'Everyone');
  await field(bob).pressSequentially('@ada');
  await bob.getByTestId('mentions').getByText('Ada (2)').waitFor();
  await bob.keyboard.press('ArrowDown');
  await bob.keyboard.press('Enter');
  await bob.keyboard.type('your turn');
  await bob.keyboard.press('Enter');
  const hasLast = () => document.querySelector('[data-testid=chat-messages]').textContent.includes('your turn');
  await Promise.all([first, second].map((page) => eventually('the message for all is there', page, hasLast)));
  const received = (page) => page.getByTestId('message').filter({ hasText: 'for the second one' }).count();
  const mentioned = (page) => page.locator('.mention', { hasText: 'your turn' }).count();
  assert.deepEqual([await received(first), await received(second)], [0, 1]);
  assert.deepEqual([await mentioned(first), await mentioned(second)], [0, 1]);

  // Bob closes the panel before he can see that the server refuses a message.
  let refuse;
  const isClosed = new Promise((resolve) => (refuse = resolve));
  await bob.route('**/chat', async (route) => {
    if (route.request().method() !== 'POST') return route.fallback();
    await isClosed;
    await route.fulfill({ status: 403, json: { success: false, code: 'ACCESS_DENIED', message: 'not now' } });
  });
  await say(bob, 'can you hear me?');
  await closePanel(bob);
  refuse();
  await bob.getByTestId('notices').getByRole('button', { name: 'Message not sent' }).click();
  await bob.unroute('**/chat');
  await bob.getByTestId('send-again').click();
  await first.getByTestId('message').filter({ hasText: 'can you hear me?' }).waitFor();
  assert.deepEqual([...first.faults, ...second.faults, ...bob.faults], []);
  await Promise.all([first, second, bob].map((page) => page.context().close()));
});

/** The line below the messages is no live region: it changes too often. */
const hasShownTyping = (page, words) => eventually(words, page, (expected) => document.querySelector('[data-testid=typing]')?.textContent === expected, words);
