// Checks a page in Chromium for accessibility and for content that is cut off, on a desktop and on a phone.
import { readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';

import { eventually } from './browser.mjs';

const AXE = readFileSync(new URL(import.meta.resolve('axe-core/axe.min.js')), 'utf8');
const FOLDER = process.env.SCREENSHOTS;
const SIZES = { phone: { width: 390, height: 844 }, desktop: { width: 1440, height: 900 } };
/** Contrast depends only on the theme, and layout only on the size, so two views cover both. Screenshots show all four. */
const VIEWS = [['phone', 'dark'], ...(FOLDER ? [['phone', 'light'], ['desktop', 'dark']] : []), ['desktop', 'light']];

/** Returns the problems of a page once it has loaded. With `SCREENSHOTS`, it also stores pictures under this name. */
export async function inspect(page, name) {
  await eventually(`${name} has loaded`, page, () => document.querySelector('h1') && !document.querySelector('[data-testid=loading]'));
  if (await page.evaluate(() => window.axe === undefined)) await page.evaluate(AXE);
  const problems = [];
  for (const [size, colorScheme] of VIEWS) {
    await Promise.all([page.setViewportSize(SIZES[size]), page.emulateMedia({ colorScheme })]);
    problems.push(...(await page.evaluate(findProblems)).map((problem) => `${name}, ${size}, ${colorScheme}: ${problem}`));
    if (!FOLDER) continue;
    await mkdir(FOLDER, { recursive: true });
    await page.screenshot({ path: join(FOLDER, `${name}-${size}-${colorScheme}.png`), fullPage: true });
  }
  return problems;
}

async function findProblems() {
  // Charts follow a new size in the next frame.
  await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
  // Colours fade into a new theme, unless motion is reduced.
  for (const animation of document.getAnimations()) if (animation instanceof CSSTransition) animation.finish();
  const { violations } = await window.axe.run({ resultTypes: ['violations'], preload: false });
  return [
    ...violations.map(({ id, nodes }) => `${id} at ${nodes.map(({ target }) => target).join(', ')}`),
    ...(document.documentElement.scrollWidth > window.innerWidth ? ['the page is wider than the screen'] : []),
    ...[...document.querySelectorAll('[data-testid=failure]')].map(({ textContent }) => textContent),
  ];
}
