// What a meeting carries over from one use to the next: a rehearsal keeps the link, and guests get no chat of others' visits.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';

import { endMeeting, eventually, join, launch, leave, signedIn, visit } from './lib/browser.mjs';
import { isInCall, knock, openPanel, say, showsMessages } from './lib/panels.mjs';
import { startDev } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';

let node, browser, token;
before(async () => {
  [node, browser] = await Promise.all([startDev(), launch()]);
  [, token] = node.hostUrl.split('#token=');
});
afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));
after(() => Promise.all([browser?.close(), node?.stop()]));

const inDays = (days) => new Date(Date.now() + days * 86_400_000).toISOString();
const asHost = (path, body) => post(node.origin, `/api/${path}`, body, token);
const schedule = (more) => asHost('meeting', { meeting_name: 'Exam', meeting_start_time: inDays(10), guests_allowed: true, ...more });
const open = (meeting, prepare) => visit(browser, `${node.origin}/m/${meeting}`, { devices: false, prepare });

/** Sends a message, after which the chat must show only this one. */
async function writeFirst(page, message) {
  await openPanel(page, 'chat');
  await say(page, message);
  await showsMessages(page, 'the guest', [message]);
}

test('a rehearsed meeting stays scheduled, and an ended one can be reopened', async () => {
  const { id } = await schedule();
  const details = `${node.origin}/m/${id}/details`;
  const ada = await visit(browser, node.hostUrl, { devices: false, prepare: signedIn(token) });
  const start = ada.getByRole('button', { name: 'Start', exact: true });
  await eventually('the host link has signed Ada in', ada, () => Boolean(JSON.parse(localStorage.getItem('plenary.prefs'))?.developmentToken));
  await ada.goto(details);
  await start.click();
  await endMeeting(await join(ada, 'Ada'));
  await ada.goto(node.origin);
  await ada.getByTestId('upcoming').waitFor();
  assert.equal((await ask('GET', node.origin, `/api/meeting/${id}`, { token })).status, 'scheduled');
  await ada.getByTestId('upcoming-meeting').getByText('Exam').waitFor();
  await open(id);

  const endForGood = async () => {
    await asHost(`meeting/${id}/start`);
    assert.equal((await asHost(`meeting/${id}/end`)).status, 'ended');
    await ada.goto(details);
  };
  await endForGood();
  await ada.getByTestId('details-reopen').click();
  await start.waitFor();

  await endForGood();
  await ada.getByTestId('details-edit').click();
  await ada.getByTestId('schedule-date').fill(inDays(20).slice(0, 10));
  await ada.getByTestId('schedule-save').click();
  await start.waitFor();
  assert.deepEqual(ada.faults, []);
});

test('visitors of a personal room knock again after leaving, and read only their own conversation', async () => {
  const { code } = await asHost('me/room');
  const ada = await join(await open(code, signedIn(token)), 'Ada');
  const receive = async (name) => {
    const guest = await open(code);
    await knock(guest, name);
    await ada.getByTestId('admit').click();
    await isInCall(guest, name);
    await writeFirst(guest, `The marks of ${name}`);
    return guest;
  };
  const bob = await receive('Bob');
  await leave(bob);
  await bob.getByTestId('recap').click();
  await bob.waitForURL(/recap/u);
  const recap = bob.url();
  await receive('Cleo');

  await bob.goto(`${node.origin}/m/${code}`);
  await knock(bob, 'Bob');
  await openPanel(ada, 'chat');
  await showsMessages(ada, 'Ada', ['The marks of Bob', 'The marks of Cleo']);
  await bob.getByTestId('stop-waiting').click();
  await endMeeting(ada);

  await bob.goto(recap);
  await bob.getByTestId('tab-chat').click();
  await bob.getByTestId('recap-chat').getByText('The marks of Bob').waitFor();
  assert.doesNotMatch(await bob.locator('main').textContent(), /Cleo/u);
});

test('a new guest of a series gets no chat of the previous occurrence', async () => {
  const { id } = await schedule({ recurrence: { rrule: 'FREQ=WEEKLY', timezone: 'UTC' } });
  for (const name of ['Bob', 'Cleo']) {
    await asHost(`meeting/${id}/start`);
    await writeFirst(await join(await open(id), name), `Hello from ${name}`);
    await asHost(`meeting/${id}/end`);
  }
});
