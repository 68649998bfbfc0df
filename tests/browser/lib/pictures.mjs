// Pictures of pages for somebody to look at: in the folder that the environment variable PICTURES names, all panels and dialogs, light
// and dark; in that of SCREENSHOTS, the steps of a test.
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';

const FOLDER = process.env.PICTURES;
const STEPS = process.env.SCREENSHOTS;

export const STORES_PICTURES = Boolean(FOLDER || STEPS);

/** How many pixels pages have: few, unless there are pictures. */
export const scaleFor = (pictures) => (STORES_PICTURES ? pictures : undefined);

/**
 * Stores `NAME-DEVICE-SCHEME.png` for each of `pages`, by the name of its device. `open` shows what the picture is of, and `close` hides
 * it again. Without a folder, this does nothing.
 */
export async function picture(name, pages, { open, close } = {}) {
  if (!FOLDER) return;
  await mkdir(FOLDER, { recursive: true });
  for (const [device, page] of Object.entries(pages)) {
    await open?.(page);
    for (const colorScheme of ['light', 'dark']) {
      // Transitions end at once.
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      await page.evaluate(async () => {
        await new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)));
        // Those that had begun before.
        await Promise.allSettled(document.getAnimations().map(({ finished }) => finished));
      });
      await page.screenshot({ path: join(FOLDER, `${name}-${device}-${colorScheme}.png`) });
    }
    await page.emulateMedia({ colorScheme: null, reducedMotion: null });
    await close?.(page);
  }
}

let steps = 0;

/** Stores `NUMBER-STEP-PERSON.png` for each of `pages`, by the name of its person, as it is now. Without a folder, this does nothing. */
export async function screenshot(step, pages) {
  if (!STEPS) return;
  await mkdir(STEPS, { recursive: true });
  steps += 1;
  for (const [person, page] of Object.entries(pages)) await page.screenshot({ path: join(STEPS, `${String(steps).padStart(2, '0')}-${step}-${person}.png`) });
}
