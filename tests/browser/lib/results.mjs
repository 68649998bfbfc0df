// Saves what explains a failure, in the folder that `run` has created for the test file.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const FOLDER = process.env.FILE_RESULTS;
/** A page that hangs never delivers its screenshot. */
const SCREENSHOTS_MS = 20_000;

const browsers = [];
let failures = 0;

/** Includes a browser in the screenshots. `pages` returns its open pages. */
export function watchBrowser(name, pages) {
  browsers.push({ name, pages });
}

/** Saves a screenshot of every open page. */
export async function saveScreenshots(test) {
  failures += 1;
  const prefix = `${failures}-${test.replaceAll(/\W+/gu, '-').slice(0, 60)}`;
  const report = (error) => console.error(`no screenshot: ${error.message}`);
  let count = 0;
  const save = async ({ name, pages }) => {
    const ofPage = (page) => page.screenshot({ path: join(FOLDER, `${prefix}-${name}-${(count += 1)}.png`) }).catch(report);
    await Promise.all((await pages()).map(ofPage));
  };
  await Promise.race([Promise.all(browsers.map((browser) => save(browser).catch(report))), sleep(SCREENSHOTS_MS, undefined, { ref: false })]);
}

/** Saves a log. `run` deletes it if all tests of the file pass. */
export function saveLog(name, text) {
  if (FOLDER !== undefined) writeFileSync(join(FOLDER, `${name}.log`), text);
}
