// Choosing the language and the theme, and what a page loads for them.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { launch, newPage } from './lib/browser.mjs';
import { runCommand, startNode } from './lib/process.mjs';

const TRANSLATION = /\/assets\/(de|fr|es|pt|ja|zh|ar)-[\w-]{8}\.js$/u;

let node;
let browser;
let origin;
before(async () => {
  node = await startNode();
  origin = new URL(JSON.parse(await runCommand('init', '--data-dir', node.data, '--json')).link).origin;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

test('a guest chooses a language, of which a meeting loads only its parts', async () => {
  const page = await newPage(browser, { locale: 'en-US' });
  const [loaded, files] = [[], new Set()];
  page.on('request', (request) => TRANSLATION.test(request.url()) && files.add(request.url()));
  page.on('request', (request) => loaded.push(...(TRANSLATION.exec(request.url())?.slice(1) ?? [])));
  await page.goto(origin);
  await page.getByTestId('language-choice').selectOption({ label: 'العربية (machine-translated)' });
  assert.deepEqual(loaded, []);
  await page.getByTestId('apply-language').click();
  await page.locator('html[lang=ar][dir=rtl] h1').getByText(/\p{Script=Arabic}/u).waitFor();
  assert.deepEqual(loaded.splice(0), ['ar']);

  await page.getByTestId('create').click();
  await page.locator('html[lang=ar] [data-testid=join]').waitFor();
  // The preview goes on to prefetch the call, and the texts that its first load leaves out.
  await page.waitForLoadState('networkidle');
  assert.deepEqual(loaded.splice(0), ['ar', 'ar']);
  assert.equal(files.size, 2);

  await page.goto(`${origin}/login`);
  await page.locator('html[lang=ar] h1').waitFor();
  assert.deepEqual(loaded, ['ar', 'ar']);
  assert.equal(files.size, 3, "the portal's part is new");
  assert.deepEqual(page.faults, []);
  await page.context().close();
});

test("a page is in English if the browser's language can't be loaded", async () => {
  const page = await newPage(browser, { locale: 'ar-EG' });
  await page.goto(`${origin}/login`);
  await page.locator('html[lang=ar] h1').waitFor();
  await page.route(TRANSLATION, (route) => route.abort());
  await page.reload();
  await page.locator('html[lang=en][dir=ltr] h1').getByText('Sign in').waitFor();
  assert.deepEqual(page.faults, []);
  await page.context().close();
});

test('the chosen theme overrides that of the system before the page has a body', async () => {
  const page = await newPage(browser, { colorScheme: 'light' });
  await page.goto(origin);
  await page.getByTestId('theme-choice').selectOption('dark');
  await page.locator('html[data-theme=dark]').waitFor();

  await page.addInitScript(() => {
    const observer = new MutationObserver(() => {
      if (document.body !== null) window.firstTheme ??= document.documentElement.dataset.theme ?? 'none';
    });
    observer.observe(document, { childList: true, subtree: true });
  });
  await page.reload();
  assert.equal(await page.evaluate(() => window.firstTheme), 'dark');

  await page.getByTestId('theme-choice').selectOption('system');
  await page.locator('html[data-theme=light]').waitFor();
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.locator('html[data-theme=dark]').waitFor();
  await page.context().close();
});
