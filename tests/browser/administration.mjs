// An administrator stops a stream, transfers meetings and links two users.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, newPage, visit } from './lib/browser.mjs';
import { runCommand } from './lib/process.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId, click, says, submit } from './lib/steps.mjs';

const shared = useCluster(1, ['--set', 'streaming.spare_cpu_percent=0']);

/** Sends a request with the page's cookie. */
const post = (page, path, body = {}) =>
  page.evaluate(async ([path, body]) => {
    const response = await fetch(path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return (await response.json()).data;
  }, [path, body]);

async function signUp({ link }, fields) {
  const page = await newPage(shared.browser, { reducedMotion: 'reduce' });
  const { pathname, hash } = new URL(link, shared.cluster.nodes[0].origin);
  await page.goto(shared.cluster.nodes[0].origin + pathname + hash);
  if (!fields.email) await eventually('the address is filled in', page, () => document.querySelector('[data-testid=email]')?.value);
  await submit(page, { ...fields, password: 'a long walk by the harbour' });
  await says(page, 'account', fields.name);
  return page;
}

test("an administrator stops a user's stream, and passes their meeting on", async () => {
  const [{ origin }] = shared.cluster.nodes;
  const admin = await signUp(JSON.parse(await runCommand('init', '--data-dir', shared.cluster.data(1), '--json')), { name: 'Ada', email: 'ada@school.example' });
  const invite = (name) => post(admin, '/api/auth/invitations', { email: `${name.toLowerCase()}@school.example` });
  const [bob] = await Promise.all(['Bob', 'Cleo'].map(async (name) => signUp(await invite(name), { name })));
  const { id } = await post(bob, '/api/meeting', { meeting_name: 'Assembly', guests_allowed: true });
  await bob.goto(`${origin}/m/${id}`);
  await click(bob, 'camera');
  await join(bob, 'Bob');
  await post(bob, `/api/meeting/${id}/stream/start`, { watch_link: true });
  await byId(await visit(shared.browser, `${origin}/m/${id}`, { devices: false }), 'streaming-notice').waitFor();

  await admin.goto(`${origin}/admin/streams`);
  await says(admin, 'all-streams', 'Bob');
  for (const action of ['revoke-watch-link', 'stop-stream']) {
    await click(admin, action);
    await click(admin, 'confirm-stream');
    await byId(admin, action).waitFor({ state: 'detached' });
  }
  await bob.context().close();

  const choose = async (action, name, dialog) => {
    await click(admin, action);
    await byId(admin, 'other-user').fill(name);
    await admin.getByRole('option', { name }).click();
    await click(admin, `confirm-${dialog}`);
    await byId(admin, `${dialog}-dialog`).waitFor({ state: 'detached' });
  };
  const openMenuOf = (name) => admin.getByRole('row', { name }).getByTestId('user-actions').click();
  await admin.goto(`${origin}/admin/meetings?meeting=${id}`);
  await choose('transfer-meeting', 'Cleo', 'transfer');
  await admin.goto(`${origin}/admin/users`);
  await openMenuOf('Cleo');
  await choose('transfer-meetings', 'Bob', 'transfer');
  await says(admin, 'users-status', 'Meetings transferred to Bob: 1');
  await openMenuOf('Bob');
  await choose('link-user', 'Cleo', 'link-user');
  await admin.goto(`${origin}/admin/meetings`);
  await says(admin, 'all-meetings', 'Cleo');

  await admin.goto(`${origin}/admin/audit`);
  for (const label of ['Stopped a live stream', 'Transferred a meeting', "Transferred a user's meetings", 'Linked two users']) {
    await admin.getByRole('cell', { name: label }).first().waitFor();
  }
  await admin.getByRole('cell', { name: 'Transferred a meeting To: Cleo', exact: true }).waitFor();
  assert.deepEqual(admin.faults, []);
});
