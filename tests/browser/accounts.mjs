// From the invitation link of `plenary init` to an account and a meeting, and what administrators manage.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';

import { join, launch, leave, newPage, visit } from './lib/browser.mjs';
import { runCommand, startNode } from './lib/process.mjs';

const [EMAIL, PASSWORD] = ['ada@example.org', 'correct horse'];

let node;
let browser;
before(async () => {
  // Applications are on this machine, and a second attempt follows soon.
  node = await startNode('[webhooks]\nprivate_networks = ["127.0.0.0/8"]\nallow_http = true\nretry_ms = 500\n');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

async function fill(page, fields) {
  for (const [field, value] of Object.entries(fields)) await page.getByTestId(field).fill(value);
  await page.getByTestId('submit').click();
}

test('the first administrator can create an account and a meeting, and sign in again', async () => {
  const { link } = JSON.parse(await runCommand('init', '--data-dir', node.data, '--json'));
  const page = await newPage(browser);
  await page.goto(link);
  await fill(page, { name: 'Ada', email: EMAIL, password: PASSWORD });
  await page.getByTestId('account').getByText('Ada').waitFor();
  assert.deepEqual(await page.evaluate(() => [document.cookie, sessionStorage.length]), ['', 0], 'scripts must not have access to the token');

  await page.getByTestId('create').click();
  await page.locator('[data-testid=meter]').waitFor();
  await join(page, 'Ada');
  const me = await page.evaluate(async () => (await (await fetch('/api/me')).json()).data);
  assert.deepEqual([me.name, me.email, me.user_type], ['Ada', EMAIL, 'admin']);

  const mail = await page.evaluate(async () => {
    const meeting = `/api/meeting/${location.pathname.split('/').pop()}`;
    const send = (method, path, body) => fetch(path, { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
    await send('PATCH', meeting, { guests_allowed: false });
    await send('POST', `${meeting}/participants`, { participants: [{ email: 'bob@example.org' }], send_invitation: true });
    return (await (await fetch('/api/outbox')).json()).data[0].mail;
  });
  assert.equal(mail.to, 'bob@example.org');
  const [personal] = mail.text.match(/http\S+/u);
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

  await page.goto(node.origin);
  await page.getByTestId('account').click();
  await page.getByTestId('sign-out').click();
  await page.getByTestId('sign-in').click();
  await fill(page, { email: EMAIL, password: 'wrong password' });
  await page.getByRole('alert').getByText('Wrong email or password').waitFor();
  await fill(page, { email: EMAIL, password: PASSWORD });
  await page.getByTestId('account').getByText('Ada').waitFor();

  await page.goto(link);
  await fill(page, { name: 'Eve', email: 'eve@example.org', password: PASSWORD });
  await page.getByRole('alert').getByText('was already used').waitFor();
  await page.context().close();
});

/** An application that refuses events until `accepts` is true. It emits `accepted` for each other one. */
async function startApplication() {
  const application = createServer(async (request, response) => {
    let body = '';
    for await (const chunk of request) body += chunk;
    response.writeHead(application.accepts ? 204 : 500).end(application.accepts ? undefined : '<b>no room</b>');
    if (application.accepts) application.emit('accepted', JSON.parse(body));
  });
  application.listen(0, '127.0.0.1');
  await once(application, 'listening');
  return application;
}

// With the account of the test before.
test('an administrator adds a webhook, sees why it fails, and sends an event again', async () => {
  const application = await startApplication();
  const page = await newPage(browser);
  await page.goto(`${node.origin}/webhooks`);
  await fill(page, { email: EMAIL, password: PASSWORD });
  await page.getByTestId('no-webhooks').waitFor();
  await page.goto(node.origin);
  await page.getByTestId('administration').click();
  await page.getByTestId('admin-webhooks').click();

  await page.getByTestId('add-webhook').click();
  await page.getByTestId('webhook-url').fill('ftp://127.0.0.1/');
  await page.getByTestId('save-webhook').click();
  await page.getByRole('alert').getByText('must begin with https://').waitFor();
  await page.getByTestId('webhook-url').fill(` http://127.0.0.1:${application.address().port}/events `);
  await page.getByTestId('save-webhook').click();
  assert.match(await page.getByTestId('secret').inputValue(), /^whsec_/u);
  await page.getByTestId('secret-done').click();

  await page.getByTestId('test-webhook').click();
  await page.getByTestId('delivery').getByText('HTTP 500: <b>no room</b>').waitFor();
  await page.locator('[data-testid=webhook][data-state=failing]').waitFor();
  application.accepts = true;
  await page.locator('[data-testid=delivery][data-status=accepted]').waitFor();
  await page.locator('[data-testid=webhook][data-state=active]').waitFor();
  const again = once(application, 'accepted');
  await page.getByTestId('replay').click();
  const [event] = await again;
  assert.equal(event.type, 'webhook.test');

  await page.getByTestId('delete-webhook').click();
  await page.getByTestId('delete-webhook-now').click();
  await page.getByTestId('no-webhooks').waitFor();
  assert.deepEqual(page.faults, []);
  await page.context().close();
  application.close();
  application.closeAllConnections();
});

test('an administrator creates an API key, revokes it, and finds both in the audit trail', async () => {
  const page = await newPage(browser);
  await page.goto(`${node.origin}/admin/keys`);
  await fill(page, { email: EMAIL, password: PASSWORD });
  await page.getByTestId('add-key').click();
  await page.getByTestId('key-name').fill('Moodle');
  await page.getByTestId('save-key').click();
  const key = await page.getByTestId('secret').inputValue();
  const status = async () => (await fetch(`${node.origin}/api/me`, { headers: { authorization: `Bearer ${key}` } })).status;
  assert.equal(await status(), 200);
  await page.getByTestId('revoke-key').click();
  await page.getByTestId('revoke-key-now').click();
  await page.getByText('No API keys yet').waitFor();
  assert.equal(await status(), 401);

  await page.getByTestId('add-livekit-key').click();
  await page.getByTestId('livekit-key-name').fill('Voice agent');
  await page.keyboard.press('Enter');
  const id = await page.getByTestId('livekit-keys').locator('code').innerText();
  const [url, apiKey, apiSecret] = (await page.getByTestId('livekit').getByTestId('secret').inputValue()).split('\n');
  assert.deepEqual([url, apiKey], [`LIVEKIT_URL=${node.origin.replace('http', 'ws')}`, `LIVEKIT_API_KEY=${id}`]);
  assert.match(apiSecret, /^LIVEKIT_API_SECRET=[\w-]{43}$/);
  await page.getByTestId('revoke-livekit-key').click();
  await page.getByTestId('revoke-livekit-key-now').click();
  await page.getByText('No LiveKit keys yet').waitFor();
  assert.equal(await page.getByTestId('secret').count(), 0);

  await page.getByTestId('admin-audit').click();
  await page.getByTestId('audit-person').fill('ada');
  await page.getByRole('option', { name: EMAIL }).click();
  await page.getByRole('combobox', { name: 'Action' }).selectOption('key.');
  await page.reload();
  const actions = page.getByTestId('audit').locator('tbody td:first-child');
  await actions.first().waitFor();
  assert.deepEqual(await actions.allInnerTexts(), ['Revoked an API key', 'Created an API key']);
  assert.equal(await page.getByTestId('audit-person').inputValue(), 'Ada');
  assert.deepEqual(page.faults, []);
  await page.context().close();
});
