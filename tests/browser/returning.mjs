// People without an account who reload the page or open a new tab, and links that lead to no meeting.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { eventually, join, launch, leave, newPage, reload, until } from './lib/browser.mjs';
import { isInCall, openActions, openPanel, say } from './lib/panels.mjs';
import { startDev } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';

let node;
let browser;
before(async () => {
  [node, browser] = await Promise.all([startDev(), launch()]);
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

/** Opens a tab without devices: beside another one, or in a browser of its own. `window.askedForDevices` says whether the page wanted some. */
async function openTab(url, beside = undefined, prepare = undefined) {
  const page = beside === undefined ? await newPage(browser, { deviceScaleFactor: 0.5 }) : await beside.context().newPage();
  await page.addInitScript(() => {
    navigator.mediaDevices.getUserMedia = () => {
      window.askedForDevices = true;
      return Promise.reject(new DOMException('none here', 'NotFoundError'));
    };
  });
  await prepare?.(page);
  await page.goto(url);
  return page;
}

/** Starts a meeting. `asHost` sends a request about it. */
async function startMeeting(fields = {}) {
  const { token } = await post(node.origin, '/api/auth/guest', { name: 'Host' });
  const { id } = await post(node.origin, '/api/meeting', { meeting_name: 'Class', guests_allowed: true, ...fields }, token);
  const asHost = (method, path, body) => ask(method, node.origin, `/api/meeting/${id}${path}`, { body, token });
  await asHost('POST', '/start');
  return { url: `${node.origin}/m/${id}`, token, asHost };
}

const participantOf = (page) => page.evaluate(() => window.plenary.debug().participant);
const hasFocus = (page, selector) => eventually(`${selector} has the focus`, page, (selector) => document.activeElement.matches(selector), selector);

/** Joins with the suggested name, and returns the participant id. */
async function joinAgain(page, name) {
  assert.equal(await page.getByTestId('name').inputValue(), name);
  await page.getByTestId('join').click();
  await isInCall(page, name);
  return participantOf(page);
}

test('after a reload, a guest passes password, waiting room and lock as the same person, until they are removed', async () => {
  const { url, asHost } = await startMeeting({ meeting_password: 'sesame', waiting_room_enabled: true });
  const ada = await openTab(url);
  await ada.getByTestId('name').fill('Ada');
  await ada.keyboard.press('Enter');
  await hasFocus(ada, '[data-testid=password]');
  await ada.keyboard.type('sesame');
  await ada.keyboard.press('Enter');
  await hasFocus(ada, '[data-testid=waiting] h1');
  await asHost('POST', '/waiting-room/admit-all');
  await hasFocus(ada, '[data-testid=call] main');
  const id = await participantOf(ada);
  await openPanel(ada, 'chat');
  await say(ada, 'Good morning');
  await until('the message is stored', async () => (await asHost('GET', '/chat')).messages.length === 1);
  await asHost('PATCH', '', { locked: true });

  assert.equal(await participantOf(await reload(ada, 'Ada')), id);
  await openPanel(ada, 'chat');
  const own = await openActions(ada, 'Good morning');
  await own.getByRole('button', { name: 'Edit', exact: true }).waitFor();

  await asHost('DELETE', '/participants', { participant_ids: [id], block: false });
  await ada.getByTestId('rejoin').waitFor();
  const tab = await openTab(url, ada);
  await tab.getByTestId('password').fill('sesame');
  await tab.getByTestId('join').click();
  await tab.getByTestId('error').getByText('This meeting is locked').waitFor();
  await hasFocus(tab, '[data-testid=join]');
  assert.deepEqual(ada.faults, []);
  await ada.context().close();
});

test('a blocked guest stays out in every tab of their browser, until a host unblocks them', async () => {
  const { url, token, asHost } = await startMeeting();
  const gus = await join(await openTab(url), 'Gus');
  const id = await participantOf(gus);
  const checked = gus.waitForResponse((response) => response.url().endsWith('/preview'));
  await asHost('DELETE', '/participants', { participant_ids: [id], block: true });
  await (await checked).finished();
  await gus.getByText('The host removed you from the meeting').waitFor();
  assert.equal(await gus.locator('[data-testid=rejoin], [data-testid=forget-me]').count(), 0);

  await gus.reload();
  const tab = await openTab(url, gus);
  for (const page of [gus, tab]) await page.getByText("You can't join this meeting").waitFor();
  await join(await openTab(`${url}#token=${token}`, gus), 'Host');

  await asHost('DELETE', `/blocked/${id}`);
  await gus.reload();
  await join(gus, 'Gus');
  assert.deepEqual(gus.faults, []);
  await gus.context().close();
});

test("a host's link bypasses the password until they revoke it", async () => {
  const { url, token } = await startMeeting({ meeting_password: 'sesame' });
  const host = await join(await openTab(`${url}#token=${token}`), 'Host');
  await host.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await host.getByTestId('copy-password-link').click();
  const link = await host.evaluate(() => navigator.clipboard.readText());
  const ada = await openTab(link);
  await ada.getByTestId('name').waitFor();
  assert.equal(new URL(ada.url()).hash, '');
  assert.equal(await ada.getByTestId('password').count(), 0);

  await join(ada, 'Ada');
  await host.getByTestId('tile').filter({ hasText: 'Ada' }).getByTestId('guest-mark').waitFor();
  await leave(ada);
  await host.getByTestId('revoke-link').click();
  await host.getByTestId('revoke-link-now').click();
  await host.getByText('The link was revoked').waitFor();
  const bob = await openTab(link);
  await bob.getByTestId('password').waitFor();
  await Promise.all([host, ada, bob].map((page) => page.context().close()));
});

test('a new tab asks who is there, and a host without an account gets their meeting back', async () => {
  const home = await openTab(node.origin);
  await home.getByTestId('host-name').fill('Kim');
  await home.getByTestId('create').click();
  await home.getByTestId('join').waitFor();
  const url = home.url();
  const other = await openTab(url, home);
  await home.close();

  await other.getByRole('button', { name: 'Join as someone else' }).click();
  assert.equal(await other.getByTestId('name').inputValue(), '');
  const bob = await participantOf(await join(other, 'Bob'));
  assert.equal(await participantOf(await reload(other, 'Bob')), bob);

  const kim = await openTab(url, other);
  await kim.getByRole('button', { name: 'Continue as Kim' }).click();
  assert.notEqual(await joinAgain(kim, 'Kim'), bob);
  await other.getByTestId('tile').filter({ hasText: 'Kim' }).getByText('Host').waitFor();
  await leave(kim);
  await kim.evaluate(
    () =>
      new Promise((resolve) => {
        indexedDB.open('plenary.backgrounds').onsuccess = ({ target }) => resolve(target.result.close());
      }),
  );
  await kim.getByTestId('forget-me').click();
  await kim.getByTestId('forget-confirm').click();
  await kim.getByTestId('create').waitFor();
  const databases = () => kim.evaluate(() => indexedDB.databases());
  await until('her background images are gone', async () => (await databases()).every(({ name }) => name !== 'plenary.backgrounds'));

  const undecided = await openTab(`${url}/recordings`, other);
  await undecided.getByTestId('someone-else').click();
  await undecided.getByTestId('sign-in').waitFor();
  await undecided.getByRole('button', { name: 'Continue as Bob' }).click();
  await undecided.getByRole('heading', { name: 'Recordings' }).waitFor();

  const last = await openTab(url, other);
  await last.getByTestId('someone-else').waitFor();
  assert.deepEqual(await last.getByTestId('continue-as').allTextContents(), ['Continue as Bob']);
  await last.getByRole('button', { name: 'Forget Bob in this browser' }).click();
  await last.getByTestId('forget-confirm').click();
  await last.getByTestId('join').waitFor();
  assert.doesNotMatch(await last.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /Bob|Kim|eyJ/u);
  await other.context().close();
});

test('a link with a token wins over whoever was there before', async () => {
  const { url, token, asHost } = await startMeeting();
  const page = await join(await openTab(url), 'Ada');
  await Promise.all([page.waitForEvent('load'), page.goto(`${url}#token=${token}`)]);
  const id = await participantOf(await join(page, 'Host'));
  const { participants } = await asHost('GET', '/participants');
  assert.equal(participants.find((one) => one.id === id).role, 'host');
  await page.context().close();
});

test('without storage, a guest joins, and is the same person as long as the page is open', async () => {
  const { url } = await startMeeting();
  const withoutStorage = (page) => page.addInitScript(() => {
    const get = () => {
      throw new DOMException('storage is disabled', 'SecurityError');
    };
    Object.defineProperties(window, { localStorage: { get }, sessionStorage: { get } });
  });
  const ada = await join(await openTab(url, undefined, withoutStorage), 'Ada');
  const id = await participantOf(ada);
  await leave(ada);
  await ada.getByTestId('rejoin').click();
  assert.equal(await joinAgain(ada, 'Ada'), id);
  assert.deepEqual(ada.faults, []);
  await ada.context().close();
});

test('mistyped links and those of ended meetings say so before any device is opened', async () => {
  const { url, asHost } = await startMeeting();
  await asHost('POST', '/end');
  const refused = [];
  const page = await openTab(`${url}/recordings`, undefined, (page) => page.on('response', (response) => response.status() === 401 && refused.push(response.url())));
  await page.getByText('Sign in to see this recording').waitFor();
  assert.equal(await page.getByText('Back to the meeting').count(), 0);
  for (const [link, message] of [[`${node.origin}/m/meeting_typo`, "We can't find this meeting"], [url, 'This meeting has ended']]) {
    await page.goto(link);
    await page.getByRole('heading', { name: message }).waitFor();
    assert.equal(await page.evaluate(() => window.askedForDevices), undefined);
  }
  assert.deepEqual([refused, page.faults], [[], []]);
  await page.context().close();
});
