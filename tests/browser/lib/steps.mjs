// Steps that work in both Chromium and Firefox. Elements are named by their test id.
import { eventually } from './browser.mjs';

/** The first match, for both drivers. */
export const find = (page, selector) => page.locator(selector).first?.() ?? page.locator(selector);
export const byId = (page, id, more = '') => find(page, `[data-testid=${id}]${more}`);

/** A click waits for a frame, and Firefox draws a tab less often the longer it is in the background. */
export async function click(page, id, more) {
  await page.bringToFront();
  await byId(page, id, more).click();
}

/** Waits until an element with this test id contains these words. */
export const says = (page, id, words) =>
  eventually(`${id} says "${words}"`, page, ([id, words]) => [...document.querySelectorAll(`[data-testid=${id}]`)].some(({ textContent }) => textContent.includes(words)), [id, words]);

export async function submit(page, fields) {
  for (const [field, value] of Object.entries(fields)) await byId(page, field).fill(value);
  await click(page, 'submit');
}

/** In the page: `window.downloads` has the texts of the files that it saves. */
export function keepDownloads() {
  const { createObjectURL } = URL;
  window.downloads = [];
  URL.createObjectURL = (blob) => {
    if (blob.type?.startsWith('text/csv')) void blob.text().then((text) => window.downloads.push(text));
    return createObjectURL(blob);
  };
}
