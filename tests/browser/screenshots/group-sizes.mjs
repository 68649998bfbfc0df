// Stores screenshots of a call with 1, 2, 3, 5 and 12 people, on a desktop and a phone, for somebody to review.
//
//     SCREENSHOTS=FOLDER [LOCALE=de] tests/browser/run screenshots/group-sizes.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, newPage, signedIn, visit } from '../lib/browser.mjs';
import { inspect } from '../lib/inspect.mjs';
import { openPanel } from '../lib/panels.mjs';
import { post } from '../lib/rest.mjs';
import { useCluster } from '../lib/stage.mjs';
import { drawing, FIGURES, installCameras, joinGuests } from './cameras.mjs';

const LOCALE = process.env.LOCALE ?? 'en';
const GUESTS = ['Bob', 'Cleo', 'Dan', 'Eve', 'Finn', 'Gita', 'Hugo', 'Ines', 'Jun', 'Kofi', 'Lena'];

const shared = useCluster(1);

test('a call with more and more people', async () => {
  const [{ origin }] = shared.cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Release planning', meeting_type: 'instant', guests_allowed: true }, token);
  const url = `${origin}/m/${id}`;
  const drawings = Object.values(FIGURES).map(drawing);
  const speak = (language) => localStorage.setItem('plenary.prefs', JSON.stringify({ language }));
  const prepare = (page) => Promise.all([signedIn(token)(page), page.addInitScript(installCameras, drawings[0]), page.addInitScript(speak, LOCALE)]);
  const ada = await visit(shared.browser, url, { prepare, scale: 1 });
  const problems = await inspect(ada, `${LOCALE}-preview`);
  await join(ada, 'Ada');
  const guests = await newPage(shared.browser);
  await guests.goto(`${origin}/livez`);
  await guests.evaluate(installCameras);
  const waiting = GUESTS.map((name, index) => [name, drawings[(index + 1) % drawings.length]]);
  for (const size of [1, 2, 3, 5, 12]) {
    await guests.evaluate(joinGuests, [url, waiting.splice(0, size - 1 - (GUESTS.length - waiting.length))]);
    await eventually(`${size} videos play`, ada, (count) => [...document.querySelectorAll('video')].filter(({ videoWidth }) => videoWidth > 0).length >= count, size);
    problems.push(...(await inspect(ada, `${LOCALE}-${size}`)));
  }
  for (const panel of ['people', 'chat', 'host']) {
    await openPanel(ada, panel);
    problems.push(...(await inspect(ada, `${LOCALE}-${panel}`)));
  }
  assert.deepEqual(problems, []);
});
