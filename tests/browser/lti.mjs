// LTI 1.3 launches by lti1p3platform from another site: an instructor in Chromium, from a frame, and a learner in Firefox.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { endMeeting, eventually, newPage, receivesMedia, until } from './lib/browser.mjs';
import { smallCamera } from './lib/devices.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { addInterface } from './lib/network.mjs';
import { runCommand } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { has, startRecording } from './lib/stories.mjs';

addInterface();
const shared = useCluster(1, ['--set', 'webhooks.private_networks=["127.0.0.0/8", "::1/128"]', '--set', 'webhooks.allow_http=true']);

/** Starts the platform, and returns its URL. */
async function startPlatform(t, tool) {
  const path = (name) => fileURLToPath(new URL(name, import.meta.url));
  const env = { ...process.env, PYTHONPATH: path('../../.run/browser/requirements') };
  const child = spawn('python3', [path('lib/lti_platform.py'), tool], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.kill());
  for await (const url of createInterface({ input: child.stdout })) return url;
  return assert.fail('the platform did not start');
}

async function register({ cluster }, issuer) {
  const admin = (await runCommand('token', 'user', '--user', 'root', '--type', 'admin', '--data-dir', cluster.data(1))).trim();
  const lti = { issuer, client_id: 'plenary', deployment_ids: ['1'], authorization_url: `${issuer}/authorize`, jwks_url: `${issuer}/keys` };
  await post(cluster.nodes[0].origin, '/api/keys', { name: 'Courses', application: 'lms', platform: 'lti', lti }, admin);
}

async function enter(page, who) {
  await click(page, 'lti-join');
  await byId(page, 'meter').waitFor();
  await click(page, 'join');
  await eventually(`${who} is in the call`, page, () => window.plenary?.debug().state === 'live');
}

test('an instructor and a learner meet through a link in their course, and find the recording there', { timeout: 300_000 }, async (t) => {
  const [platform, firefox] = await Promise.all([startPlatform(t, shared.cluster.nodes[0].origin), launchFirefox()]);
  t.after(() => firefox.close());
  const [course, ben] = await Promise.all([newPage(shared.browser, { reducedMotion: 'reduce' }), newPage(firefox)]);

  await course.goto(`${platform}/course?tess`);
  const frame = course.frameLocator('iframe');
  await frame.getByText(`not registered (issuer ${platform}, client id plenary, deployment id 1)`).waitFor();
  await course.goto(`${platform}/open?tess`);
  await says(course, 'lti-failure', 'not registered');
  assert.deepEqual(await inspect(course, 'lti-refused'), []);
  await register(shared, platform);
  await course.goto(`${platform}/course?tess`);
  const openWindow = async () => {
    const [page] = await Promise.all([course.context().waitForEvent('page'), frame.getByTestId('lti-window').click()]);
    page.on('pageerror', (error) => course.faults.push(String(error)));
    await says(page, 'lti-join', 'Start meeting');
    return page;
  };
  await (await openWindow()).close();
  // The platform's own request would work only once.
  await course.route(`${platform}/**`, (route) => route.abort());
  const tess = await openWindow();

  // Puppeteer's `goto` fails if the page moves on while it loads.
  await ben.evaluate((url) => void setTimeout(() => location.assign(url)), `${platform}/open?ben`);
  await says(ben, 'lti-status', "hasn't started");
  await ben.reload();
  await byId(ben, 'lti-join', ':disabled').waitFor();
  await byId(ben, 'lti-name').fill('Ben Okafor');

  await smallCamera(tess);
  await enter(tess, 'Tess');
  await enter(ben, 'Ben');
  await startRecording(tess);
  await Promise.all([receivesMedia(tess, 'Tess'), receivesMedia(ben, 'Ben')]);
  for (const [page, other] of [[tess, 'Ben Okafor'], [ben, 'Tess Varga']]) {
    await eventually(`${other} has a tile`, page, (other) => window.plenary.debug().tiles.some(({ name }) => name === other), other);
  }
  const meeting = /meeting_\w+/u.exec(tess.url())[0];
  const { token } = await tess.evaluate((meeting) => JSON.parse(sessionStorage.getItem(`plenary.link.${meeting}`)), meeting);
  const askAsTess = (method, path, body) => ask(method, shared.cluster.nodes[0].origin, `/api/meeting/${meeting}/${path}`, { token, body });
  await until('the line would be within the recording', async () => (await askAsTess('GET', 'recordings?compose=false')).recordings[0].duration_seconds >= 4);
  await askAsTess('POST', 'captions', { captions: [{ text: 'A ring has two operations.' }] });
  await endMeeting(tess);

  const publish = (state) => Promise.all([tess.waitForResponse('**/lti/publish'), click(tess, 'lti-publish', state)]);
  await click(tess, 'return');
  await publish(':checked');
  assert.deepEqual(await inspect(tess, 'lti-room'), []);
  await click(ben, 'return');
  await says(ben, 'lti-recordings', 'no recordings');
  await publish(':not(:checked)');

  await click(tess, 'lti-edit');
  await click(tess, 'edit-recording');
  await byId(tess, 'recording-title').fill('Rings');
  await click(tess, 'save-title');
  await says(tess, 'edit-saved', 'Saved');

  await ben.reload();
  await says(ben, 'lti-play', 'Rings');
  assert.equal(await has(ben, '[data-testid=lti-edit]'), false);
  const room = ben.url();
  await click(ben, 'lti-play');
  await byId(ben, 'player').waitFor();
  await ben.goto(room);
  await byId(ben, 'search').fill('operations');
  await says(ben, 'match', 'A ring has two operations.');
  await click(ben, 'match');
  await byId(ben, 'player').waitFor();
  assert.deepEqual([course.faults, ben.faults], [[], []]);
});
