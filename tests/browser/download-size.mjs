// The bytes that a browser with an empty cache downloads for the landing page, the preview and the call.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { join, newPage, visit } from './lib/browser.mjs';
import { useCluster } from './lib/stage.mjs';

const FIRST_LOAD_BYTES = 90_000;
const CALL_BYTES = 160_000;

const shared = useCluster(1);

/** The compressed sizes of the document, and of the files that the page has loaded so far. */
const filesOf = (page) =>
  page.evaluate(() => {
    const entries = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')];
    return entries.filter(({ name }) => !name.includes('/api/')).map(({ name, encodedBodySize }) => ({ name, bytes: encodedBodySize }));
  });

function checkSize(t, what, files, limit) {
  const total = files.reduce((sum, { bytes }) => sum + bytes, 0);
  t.diagnostic(`${what}: ${total} bytes in ${files.length} files`);
  assert.ok(total <= limit, `${what} has ${total} bytes, over ${limit}: ${JSON.stringify(files, undefined, 1)}`);
}

test('the landing page is small', async (t) => {
  const page = await newPage(shared.browser);
  await page.goto(shared.cluster.nodes[0].origin);
  await page.getByRole('heading', { level: 1 }).waitFor();
  checkSize(t, 'the landing page', await filesOf(page), FIRST_LOAD_BYTES);
});

test('the preview and the call are small', async (t) => {
  const { url } = shared.cluster.nodes[0];
  const html = await (await fetch(url)).text();
  // The preview loads the call's code in the background. It must work with only the files that its HTML names.
  const isLater = ({ pathname }) => pathname.startsWith('/assets/') && !html.includes(pathname);
  let release;
  const isMeasured = new Promise((resolve) => (release = resolve));
  const prepare = (page) => page.route(isLater, (route) => isMeasured.then(() => route.continue()));
  const page = await visit(shared.browser, url, { prepare });
  checkSize(t, 'the preview', await filesOf(page), FIRST_LOAD_BYTES);
  release();
  await join(page, 'Ada');
  await page.getByTestId('call').waitFor();
  checkSize(t, 'the call', await filesOf(page), CALL_BYTES);
});
