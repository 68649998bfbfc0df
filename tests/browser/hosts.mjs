// The functions of hosts: admit participants, mute them, pause and start the meeting.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { decoded, eventually, hasShown, inbound, join, launch, leave, receivesMedia, signedIn, visit } from './lib/browser.mjs';
import { isInCall, openActions, openPanel, say, showsMessages } from './lib/panels.mjs';
import { startDev } from './lib/process.mjs';
import { post as postTo } from './lib/rest.mjs';

let node;
let browser;
let token;
before(async () => {
  node = await startDev();
  browser = await launch();
  ({ token } = await post('/api/auth/guest', { name: 'Ada' }));
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

const post = (path, body) => postTo(node.origin, path, body, token);

/** Before the page loads: signs in as the user who owns the meetings. */
const asHost = (page) => signedIn(token)(page);

/** Clicks on Join and waits until the page is in the waiting room. */
async function joinWaitingRoom(url, name, options) {
  const page = await visit(browser, url, options);
  await page.getByTestId('name').fill(name);
  await page.getByTestId('join').click();
  await page.getByTestId('waiting').waitFor();
  return page;
}

/** Waits until a page has decoded no frame for a second. It can still have some that arrived earlier. */
async function receivesNoVideo(page) {
  const ends = performance.now() + 60_000;
  let [frames, since] = [-1, performance.now()];
  while (performance.now() - since < 1000) {
    const now = decoded(await inbound(page));
    if (now !== frames) [frames, since] = [now, performance.now()];
    assert.ok(performance.now() < ends, `video still arrives: ${now} frames`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

test('a host can admit and mute participants, and pause the meeting', async () => {
  const { id } = await post('/api/meeting', { meeting_name: 'Doors', meeting_type: 'instant', waiting_room_enabled: true });
  const [url, path] = [`${node.origin}/m/${id}`, `/api/meeting/${id}`];
  const ada = await join(await visit(browser, url, { prepare: asHost }), 'Ada');
  const bob = await joinWaitingRoom(url, 'Bob');
  await ada.getByTestId('knocking').getByText('Bob').waitFor();
  await ada.getByTestId('admit').click();
  await isInCall(bob, 'Bob');
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  await eventually('the waiting room is empty', ada, () => document.querySelector('[data-testid=knocking]') === null);

  const eve = await joinWaitingRoom(url, 'Eve', { devices: false });
  await ada.getByTestId('deny').click();
  await eve.getByRole('alert').getByText("The host didn't let you in").waitFor();

  await post(`${path}/participants/mute`, {});
  await bob.getByTestId('asked').getByText('The host muted you').waitFor();
  await bob.getByTestId('dismiss').click();
  await post(`${path}/participants/ask-to-unmute`, {});
  await bob.getByTestId('unmute').click();
  await receivesMedia(ada, 'Ada');

  await post(`${path}/pause`, {});
  await Promise.all([ada, bob].map((page) => page.getByTestId('halted').waitFor()));
  await receivesNoVideo(ada);
  await post(`${path}/resume`, {});
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  assert.deepEqual([...ada.faults, ...bob.faults, ...eve.faults], []);
  await Promise.all([ada, bob, eve].map((page) => page.context().close()));
});

test('the link for the host signs in to the meeting', async () => {
  const bob = await join(await visit(browser, node.url, { devices: false }), 'Bob');
  const ada = await join(await visit(browser, node.hostUrl, { devices: false }), 'Ada');
  await eventually('Bob sees a host', bob, () => document.querySelector('[data-testid=role]')?.textContent === 'Host');
  assert.equal(ada.url(), node.url, 'whoever copies the address does not give the role away');
  assert.deepEqual([...ada.faults, ...bob.faults], []);
  await Promise.all([ada, bob].map((page) => page.context().close()));
});

test('hosts decide who writes in the chat, and the messages of erased people disappear', async () => {
  const { id } = await post('/api/meeting', { meeting_name: 'Notes', meeting_type: 'instant', guests_allowed: true });
  const url = `${node.origin}/m/${id}`;
  const { token: bobs } = await post('/api/auth/guest', { name: 'Bob' });
  const ada = await join(await visit(browser, url, { devices: false, prepare: asHost }), 'Ada');
  const bob = await join(await visit(browser, url, { devices: false, prepare: signedIn(bobs) }), 'Bob');
  await openPanel(bob, 'chat');
  await say(bob, 'My number is 123');
  await openPanel(ada, 'host');
  await ada.getByTestId('permit-chat').click();
  await bob.getByTestId('chat-denied').getByText("doesn't let attendees send chat").waitFor();
  const message = await openActions(bob, 'My number');
  const offered = await Promise.all(['reply', 'edit', 'delete'].map((action) => message.getByTestId(action).count()));
  assert.deepEqual(offered, [0, 0, 1], 'Bob can only take it back');

  await openPanel(ada, 'chat');
  await showsMessages(ada, 'Ada', ['My number is 123']);
  const erased = await fetch(`${node.origin}/api/me`, { method: 'DELETE', headers: { authorization: `Bearer ${bobs}` } });
  assert.ok(erased.ok, `${erased.status}`);
  await showsMessages(ada, 'Ada', ['Message deleted']);
  assert.equal(await ada.getByTestId('message').getByText('Bob').count(), 0);
  assert.deepEqual([...ada.faults, ...bob.faults], []);
  await Promise.all([ada, bob].map((page) => page.context().close()));
});

test('participants wait until the host starts the meeting', async () => {
  const day = 24 * 60 * 60 * 1000;
  const { id } = await post('/api/meeting', {
    meeting_name: 'Tomorrow',
    meeting_start_time: new Date(Date.now() + day).toISOString(),
    guests_allowed: true,
  });
  const url = `${node.origin}/m/${id}`;
  const bob = await joinWaitingRoom(url, 'Bob', { devices: false });
  const eve = await joinWaitingRoom(url, 'Eve', { devices: false });
  await eve.getByTestId('stop-waiting').click();
  await eventually('Eve can join again', eve, () => document.querySelector('[data-testid=join]')?.disabled === false);
  const ada = await visit(browser, url, { prepare: asHost });
  await ada.getByTestId('join').click();
  await ada.getByTestId('start').click();
  await Promise.all([isInCall(ada, 'Ada'), isInCall(bob, 'Bob')]);
  await receivesMedia(bob, 'Bob');
  assert.deepEqual([...ada.faults, ...bob.faults, ...eve.faults], []);
  await Promise.all([ada, bob, eve].map((page) => page.context().close()));
});

test('somebody stands in for a host who is away', async () => {
  const { id } = await post('/api/meeting', { meeting_name: 'Succession', meeting_type: 'instant', guests_allowed: true });
  const url = `${node.origin}/m/${id}`;
  const { token: bobs } = await post('/api/auth/guest', { name: 'Bob' });
  const ada = await join(await visit(browser, url, { prepare: asHost, devices: false }), 'Ada');
  const bob = await join(await visit(browser, url, { prepare: signedIn(bobs), devices: false }), 'Bob');
  const cyd = await join(await visit(browser, url, { devices: false }), 'Cyd');
  const shows = (role) => eventually(`the tiles show: ${role}`, cyd, (role) => {
    return [...document.querySelectorAll('[data-testid=role]')].map((element) => element.textContent).join() === role;
  }, role);
  await shows('Host');
  await leave(ada);
  await Promise.all([hasShown(bob, 'notices', "You're the acting host"), hasShown(cyd, 'notices', 'Bob is the acting host')]);
  await shows('Co-host');
  const again = await join(await visit(browser, url, { prepare: asHost, devices: false }), 'Ada');
  await hasShown(cyd, 'notices', 'The host is back');
  await shows('Host');
  assert.deepEqual([...ada.faults, ...bob.faults, ...cyd.faults, ...again.faults], []);
  await Promise.all([ada, bob, cyd, again].map((page) => page.context().close()));
});

test('an acting host is not offered what only regular hosts may do', async () => {
  const { id } = await post('/api/meeting', { meeting_name: 'Stand-in', meeting_type: 'instant', guests_allowed: true, waiting_room_enabled: true });
  const { token: bobs } = await post('/api/auth/guest', { name: 'Bob' });
  const url = `${node.origin}/m/${id}`;
  const ada = await join(await visit(browser, url, { prepare: asHost, devices: false }), 'Ada');
  const bob = await joinWaitingRoom(url, 'Bob', { prepare: signedIn(bobs), devices: false });
  await ada.getByTestId('admit').click();
  await isInCall(bob, 'Bob');
  await post(`/api/meeting/${id}/polls`, { question: 'Lunch?', options: ['Yes', 'No'], status: 'open' });
  await openPanel(ada, 'activities');
  await ada.getByTestId('panel-menu').waitFor();
  await openPanel(ada, 'chat');
  await say(ada, 'Back **soon**');
  await ada.getByTestId('message').locator('p strong', { hasText: 'soon' }).waitFor();
  await leave(ada);

  await openPanel(bob, 'activities');
  await bob.getByTestId('close-poll').waitFor();
  assert.equal(await bob.getByTestId('panel-menu').count(), 0, 'he is not offered the downloads');
  await openPanel(bob, 'chat');
  // The message is of this occurrence, so he may delete it.
  await (await openActions(bob, 'Back soon')).getByTestId('delete').waitFor();
  await openPanel(bob, 'host');
  await bob.getByRole('switch', { name: 'Waiting room', exact: true, checked: true, disabled: true }).waitFor();
  assert.deepEqual([...ada.faults, ...bob.faults], []);
  await Promise.all([ada, bob].map((page) => page.context().close()));
});
