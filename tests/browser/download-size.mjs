// The bytes that a browser with an empty cache downloads for the landing page, the preview and the call.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';

import { eventually, newPage, visit } from './lib/browser.mjs';
import { useCluster } from './lib/stage.mjs';

const FIRST_LOAD_BYTES = 90_000;
const CALL_BYTES = 160_000;
const CALL_CODE = /\/assets\/call-code-[^/]+\.js$/u;
const FRAME_WORKER = /\/assets\/gate\.worker-[^/]+\.js$/u;
const TRANSLATIONS = readdirSync(new URL('../../api/web/src/text/languages', import.meta.url)).map((file) => file.replace('.ts', ''));

const shared = useCluster(1);

/** The compressed sizes of the document, and of the files that the page has loaded so far. */
const filesOf = (page) =>
  page.evaluate(() => {
    const entries = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')];
    return entries.filter(({ name }) => !name.includes('/api/')).map(({ name, encodedBodySize }) => ({ name, bytes: encodedBodySize }));
  });

/** The scripts and style sheets that the page has asked for. Vite adds a link for each static import of an `import()`. */
const linkedFilesOf = (page) => page.locator('link[rel=modulepreload], link[rel=stylesheet]').evaluateAll((links) => links.map(({ href }) => href));

const hasLoaded = (page, files) =>
  eventually('the linked files have loaded', page, (names) => names.every((name) => performance.getEntriesByName(name).length > 0), files);

/** `opened` resolves to the argument of `open`. */
function gate() {
  let open;
  const opened = new Promise((resolve) => (open = resolve));
  return { open, opened };
}

/** Prints the total size of the files, and returns it. */
function report(t, what, files) {
  const total = files.reduce((sum, { bytes }) => sum + bytes, 0);
  t.diagnostic(`${what}: ${total} bytes in ${files.length} files`);
  return total;
}

function checkSize(t, what, files, limit) {
  const total = report(t, what, files);
  assert.ok(total <= limit, `${what} has ${total} bytes, over ${limit}: ${JSON.stringify(files, undefined, 1)}`);
}

for (const language of ['en', ...TRANSLATIONS]) {
  test(`the first load is small in the language ${language}`, async (t) => {
    const { origin, url } = shared.cluster.nodes[0];
    const html = await (await fetch(url)).text();
    // A page must work with only the files that its HTML names, and its translation.
    const isTranslation = (path) => language !== 'en' && path.startsWith(`/assets/${language}-`);
    const isLater = ({ pathname }) => pathname.startsWith('/assets/') && !html.includes(pathname) && !isTranslation(pathname);
    for (const [what, address] of Object.entries({ 'the landing page': origin, 'the preview': url })) {
      const page = await newPage(shared.browser, { locale: language });
      // The landing page has nothing to hold back, so all that it loads counts.
      if (address === url) await page.route(isLater, () => undefined);
      await page.goto(address, { waitUntil: 'commit' });
      await page.locator(`html[lang=${language}] [data-testid=${address === url ? 'join' : 'create'}]`).waitFor();
      checkSize(t, what, await filesOf(page), FIRST_LOAD_BYTES);
      await page.context().close();
    }
  });
}

test('the preview and the call are small', async (t) => {
  const { url } = shared.cluster.nodes[0];
  const html = await (await fetch(url)).text();
  // The preview must work with only the files that its HTML names. The call must work with only its own code.
  const isLater = ({ pathname }) => pathname.startsWith('/assets/') && !html.includes(pathname);
  const [previewMeasured, callMeasured] = [gate(), gate()];
  const hold = async (route) => {
    const file = route.request().url();
    const callFiles = await previewMeasured.opened;
    if (!callFiles.includes(file) && !FRAME_WORKER.test(file)) await callMeasured.opened;
    await route.continue();
  };
  // A style sheet that is held back can delay the page's `load` event.
  const page = await visit(shared.browser, url, { prepare: (page) => page.route(isLater, hold), waitUntil: 'commit' });
  checkSize(t, 'the preview', await filesOf(page), FIRST_LOAD_BYTES);

  // The call's code has not run yet, so the page has no links to the panels and dialogs that it prefetches.
  const callFiles = await linkedFilesOf(page);
  assert.ok(callFiles.some((file) => CALL_CODE.test(file)), `the preview doesn't load the call's code: ${callFiles}`);
  await page.getByTestId('name').fill('Ada');
  await page.getByTestId('join').click();
  await page.locator('[data-testid=join]:disabled').waitFor();
  previewMeasured.open(callFiles);
  await page.getByTestId('call').waitFor();
  await hasLoaded(page, callFiles);
  checkSize(t, 'the call', await filesOf(page), CALL_BYTES);

  const chat = page.getByTestId('panel-chat');
  await page.keyboard.press('c');
  await chat.locator('[aria-busy=true]').waitFor();

  callMeasured.open();
  await chat.locator('textarea').waitFor();
  await hasLoaded(page, await linkedFilesOf(page));
  report(t, 'the call with its panels and dialogs', await filesOf(page));
});

test("the page asks for a reload if the call's code fails to load", async () => {
  const page = await newPage(shared.browser);
  await page.route(CALL_CODE, (route) => route.abort());
  await page.goto(shared.cluster.nodes[0].url);
  await page.getByRole('heading', { name: "This page couldn't be loaded" }).waitFor();
  await page.unroute(CALL_CODE);
  await page.getByRole('button', { name: 'Reload' }).click();
  await page.getByTestId('join').waitFor();
});
