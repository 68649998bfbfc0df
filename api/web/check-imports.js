// Checks the direction of the imports in `src`. `npm run lint` runs this. Tests may import anything.
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';

const SOURCES = fileURLToPath(new URL('src/', import.meta.url));

/**
 * A folder may import only those before it. The folders before `features` are shared code. Those after it compose the
 * features, as do the files directly in `src` (`.`). Features may import each other, but not in a cycle.
 */
const ORDER = 'styles search storage text rest ui devices portal features call pages .'.split(' ');

/** Any relative path in quotes, so that type-only and dynamic imports, globs and workers all count. */
const PATH = /['"`](\.\.?(?:\/[^'"`\s]*)?)['"`]/gu;
const TEST = /\.test\.ts$|^testing\//u;

/** @type {(path: string) => string} The top-level folder of a path, or `features/NAME`. */
function folderOf(path) {
  const [top = '', inner] = path.split('/');
  if (top === 'features') return `${top}/${inner ?? ''}`;
  return inner !== undefined || ORDER.includes(top) ? top : '.';
}

/** @type {(folder: string) => number} */
const rankOf = (folder) => ORDER.indexOf(folder.split('/')[0] ?? '');

/** @type {string[]} */
const problems = [];
/** @type {Map<string, Map<string, string>>} For each feature, the features that it imports, with one such import. */
const features = new Map();

for (const file of readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).sort()) {
  if (!/\.(?:ts|js|svelte|css)$/u.test(file) || TEST.test(file)) continue;
  const from = folderOf(file);
  if (rankOf(from) < 0) problems.push(`${file}: add the folder ${from} to ORDER in check-imports.js`);
  for (const [, path = ''] of readFileSync(SOURCES + file, 'utf8').matchAll(PATH)) {
    const to = folderOf(posix.join(posix.dirname(file), path));
    const where = `${file} imports ${path}`;
    if (to === from || !path.includes('/')) continue;
    if (rankOf(to) < 0 || rankOf(to) > rankOf(from)) problems.push(`${where}, but ${from} must not depend on ${to}`);
    else if (rankOf(to) === rankOf(from)) features.set(from, (features.get(from) ?? new Map()).set(to, where));
  }
}

const finished = new Set();

/** @type {(feature: string, trail: { from: string, where: string }[]) => void} A depth-first search for cycles. */
function visit(feature, trail) {
  const start = trail.findIndex(({ from }) => from === feature);
  if (start >= 0) problems.push(['import cycle:', ...trail.slice(start).map(({ where }) => where)].join('\n  '));
  if (start >= 0 || finished.has(feature)) return;
  for (const [to, where] of features.get(feature) ?? []) visit(to, [...trail, { from: feature, where }]);
  finished.add(feature);
}

for (const feature of features.keys()) visit(feature, []);
for (const problem of problems) process.stderr.write(`${problem}\n`);
process.exitCode = problems.length > 0 ? 1 : 0;
