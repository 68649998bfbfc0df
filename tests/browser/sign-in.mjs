// Accounts with a real node, identity provider, mail server and webhook receiver. The details of the forms are in the web client's
// component tests.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { after, before, test } from 'node:test';

import { join, launch, leave, newPage, visit } from './lib/browser.mjs';
import { runCommand, startNode } from './lib/process.mjs';
import { startProvider } from './lib/provider.mjs';

/** The node needs its URL before it starts. Each test file has a network of its own, so the port is free. */
const ORIGIN = 'http://127.0.0.1:4500';
const ADA = { email: 'ada@example.org', password: 'correct horse' };

/** A mail server that emits `mail` with the text of each message. */
const mailServer = createServer((socket) => {
  /** @type {string | undefined} */
  let message;
  socket.on('error', () => socket.destroy()).write('220 ready\r\n');
  createInterface({ input: socket, crlfDelay: Infinity }).on('line', (line) => {
    if (message !== undefined && line !== '.') return void (message += `${line}\n`);
    if (message !== undefined) mailServer.emit('mail', message.replaceAll('=\n', ''));
    message = line === 'DATA' ? '' : undefined;
    socket.write(line === 'DATA' ? '354 go on\r\n' : '250 ok\r\n');
  });
});

let provider;
let node;
let browser;
before(async () => {
  provider = await startProvider({ users: { tess: { name: 'Tess Teacher', email: 'tess@example.org', user_type: 'teacher' } } });
  await once(mailServer.listen(0, '127.0.0.1'), 'listening');
  const mail = `[mail]\nsmtp = "smtp://127.0.0.1:${mailServer.address().port}"\nfrom = "plenary@example.org"\n`;
  const webhooks = '[webhooks]\nprivate_networks = ["127.0.0.0/8"]\nallow_http = true\nretry_ms = 500\n';
  node = await startNode(mail + webhooks + provider.config, { PLENARY__HTTP__LISTEN: new URL(ORIGIN).host, PLENARY__HTTP__URL: ORIGIN });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await node?.stop();
  await provider?.close();
  mailServer.close();
});

/**
 * @param {import('playwright-core').Page} page
 * @param {Record<string, string>} fields
 */
async function submit(page, fields, button = 'submit') {
  for (const [field, value] of Object.entries(fields)) await page.getByTestId(field).fill(value);
  await page.getByTestId(button).click();
}

test("a provider's user signs in, chooses a time zone, exports their data and deletes their account", async () => {
  const page = await newPage(browser);
  await page.goto(`${ORIGIN}/account`);
  await provider.signIn(page, 'stranger');
  await page.getByRole('alert').getByText('access_denied').waitFor();
  const redirect = page.waitForRequest(/\/login\?code=/u);
  await provider.signIn(page, 'tess');
  assert.equal(await page.getByTestId('profile-name').inputValue(), 'Tess Teacher', 'the sign-in returns to the account page');
  assert.equal(await page.getByTestId('change-password').count(), 0);

  await page.getByTestId('time-zone').fill('tokyo');
  await page.getByRole('option', { name: 'Asia/Tokyo' }).click();
  await page.getByTestId('save-profile').click();
  await page.getByTestId('profile-saved').getByText('Saved').waitFor();
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByTestId('export-data').click()]);
  const { data } = await json(await download.createReadStream());
  assert.deepEqual([data.person.email, data.person.role, data.profile.timezone], ['tess@example.org', 'teacher', 'Asia/Tokyo']);

  await page.goto((await redirect).url());
  await page.getByRole('alert').getByText('already finished').waitFor();

  await page.goto(`${ORIGIN}/account`);
  await page.getByTestId('erase-data').click();
  await page.getByTestId('erase-understood').check();
  await page.getByTestId('confirm-erase').click();
  await page.getByRole('button', { name: 'Sign out of School' }).click();
  await page.getByTestId('provider').click();
  await page.getByLabel('User', { exact: true }).waitFor();
  assert.deepEqual(page.faults, []);
  await page.context().close();
});

/** Sends a request with the page's cookie, and returns the data of the response. */
const request = (page, method, path, body) =>
  page.evaluate(async ([method, path, body]) => {
    const response = await fetch(path, { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status}`);
    return (await response.json()).data;
  }, [method, path, body]);

async function inviteByEmail(page) {
  await page.getByTestId('create').click();
  await page.getByTestId('meter').waitFor();
  await join(page, 'Ada');
  const me = await request(page, 'GET', '/api/me');
  assert.deepEqual([me.name, me.email, me.user_type], ['Ada', ADA.email, 'admin']);
  const meeting = `/api/meeting/${new URL(page.url()).pathname.split('/').pop()}`;
  await request(page, 'PATCH', meeting, { guests_allowed: false });
  const invitation = { participants: [{ email: 'bob@example.org' }], send_invitation: true };
  const [[mail]] = await Promise.all([once(mailServer, 'mail'), request(page, 'POST', `${meeting}/participants`, invitation)]);
  assert.match(mail, /^To: .*bob@example\.org/mu);
  const [personal] = /http\S+#\S+/u.exec(mail.replaceAll('=3D', '='));
  // The meeting does not allow guests, and Bob has no account, but the link in his invitation is enough.
  const bob = await visit(browser, personal, { devices: false });
  await leave(await join(bob, 'Bob'));
  await bob.context().close();
  const stranger = await newPage(browser);
  await stranger.goto(personal.split('#')[0]);
  await stranger.getByTestId('sign-in').waitFor();
  // Bob opened the meeting without his personal link first, and now opens the link in the same tab.
  await Promise.all([stranger.waitForEvent('load'), stranger.goto(personal)]);
  await leave(await join(stranger, 'Bob'));
  await stranger.context().close();
}

async function signInAgain(page) {
  await page.goto(ORIGIN);
  for (const button of ['account', 'sign-out', 'sign-in']) await page.getByTestId(button).click();
  await submit(page, ADA);
  await page.getByTestId('account').getByText('Ada').waitFor();

  await page.context().clearCookies();
  await page.goto(`${ORIGIN}/webhooks`);
  await submit(page, ADA);
  await page.getByTestId('no-webhooks').waitFor();
}

async function deliverEvents(page, t) {
  let accepts = false;
  const receiver = createHttpServer(async (incoming, response) => {
    const event = await json(incoming);
    response.writeHead(accepts ? 200 : 500).end(accepts ? '' : 'no room');
    if (accepts) receiver.emit('accepted', event);
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  t.after(() => receiver.close().closeAllConnections());

  await page.goto(ORIGIN);
  for (const button of ['administration', 'admin-webhooks', 'add-webhook']) await page.getByTestId(button).click();
  await page.getByTestId('some-events').check();
  await page.getByTestId('event-poll.closed').check();
  await submit(page, { 'webhook-url': ` http://127.0.0.1:${receiver.address().port}/events ` }, 'save-webhook');
  await page.getByTestId('test-webhook').click();
  await page.getByTestId('delivery').getByText('HTTP 500: no room').waitFor();
  await page.locator('[data-testid=webhook][data-state=failing]').waitFor();
  accepts = true;
  await page.locator('[data-testid=webhook][data-state=active] [data-status=accepted]').waitFor();
  const [[event]] = await Promise.all([once(receiver, 'accepted'), page.getByTestId('replay').click()]);
  assert.equal(event.type, 'webhook.test');
  for (const button of ['delete-webhook', 'delete-webhook-now']) await page.getByTestId(button).click();
  await page.getByTestId('no-webhooks').waitFor();
}

async function auditKeys(page) {
  assert.match((await request(page, 'POST', '/api/livekit/keys', { name: 'Voice agent' })).secret, /^[\w-]{43}$/u);
  for (const button of ['admin-keys', 'add-key']) await page.getByTestId(button).click();
  await submit(page, { 'key-name': 'Moodle' }, 'save-key');
  for (const button of ['revoke-key', 'revoke-key-now']) await page.getByTestId(button).click();
  await page.getByText('No API keys yet').waitFor();
  const { user_id: me } = await request(page, 'GET', '/api/me');
  await page.goto(`${ORIGIN}/admin/audit?person=${me}&action=key.`);
  const actions = page.getByTestId('audit').locator('tbody td:first-child');
  await actions.first().waitFor();
  assert.deepEqual(await actions.allInnerTexts(), ['Revoked an API key', 'Created an API key']);
}

/** @param {import('playwright-core').Page} page */
async function testProvider(page) {
  await page.goto(`${ORIGIN}/admin/sso`);
  await page.getByTestId('test-sign-in').click();
  await page.getByLabel('User', { exact: true }).fill('tess');
  await page.getByRole('button', { name: 'Continue', exact: true }).click();
  await page.getByTestId('test-result').getByText('Tess Teacher').waitFor();
  await page.getByTestId('claims-userinfo').getByText('tess@example.org').waitFor();
  assert.equal((await request(page, 'GET', '/api/me')).email, ADA.email);
}

async function resetPassword(page) {
  await page.context().clearCookies();
  await page.goto(`${ORIGIN}/account`);
  await page.getByTestId('forgot-password').click();
  await page.getByRole('heading', { name: 'Reset your password' }).waitFor();
  const [[mail]] = await Promise.all([once(mailServer, 'mail'), submit(page, { email: ADA.email })]);
  const [link] = /http\S+\/reset#[\w.-]+/u.exec(mail);
  await page.goto(link);
  await submit(page, { password: 'battery staple' });
  await submit(page, { 'profile-name': 'Ada Lovelace' }, 'save-profile');
  await page.getByTestId('account').getByText('Ada Lovelace').waitFor();
  await submit(page, { 'current-password': 'battery staple', 'new-password': 'a third one' }, 'save-password');
  await page.getByTestId('password-changed').getByText('Password changed').waitFor();

  await page.goto(link);
  await page.getByRole('alert').getByText('the password has changed').waitFor();
  assert.ok(!node.log().includes(link.split('#')[1]), 'the log must not have the secret');
}

test('the first administrator creates an account', { timeout: 300_000 }, async (t) => {
  const page = await newPage(browser);
  await page.goto(JSON.parse(await runCommand('init', '--data-dir', node.data, '--json')).link);
  await submit(page, { name: 'Ada', ...ADA });
  await page.getByTestId('account').getByText('Ada').waitFor();
  assert.deepEqual(await page.evaluate(() => [document.cookie, sessionStorage.length]), ['', 0], 'scripts must not have access to the token');

  await t.test('her invitation admits someone without an account', () => inviteByEmail(page));
  await t.test('she signs out and in again', () => signInAgain(page));
  await t.test('she sees why a webhook fails, and sends an event again', (t) => deliverEvents(page, t));
  await t.test('she finds her API key in the audit trail', () => auditKeys(page));
  await t.test('she tests the identity provider, and stays signed in', () => testProvider(page));
  await t.test('she resets her password with an emailed link, which works once', () => resetPassword(page));
  assert.deepEqual(page.faults, []);
});

// This stops the provider, so it comes last.
test('the sign-in page says that the provider is down', async () => {
  const page = await newPage(browser);
  await page.goto(`${ORIGIN}/login`);
  await provider.close();
  await page.getByTestId('provider').click();
  await page.getByRole('alert').getByText("can't be reached").waitFor();
  assert.deepEqual(page.faults, []);
  await page.context().close();
});
