import { describe, expect, it } from 'vitest';

const SOURCES = import.meta.glob<string>(['../../client/src/**/*.ts', '!../../client/src/**/*.test.ts'], {
  query: '?raw',
  import: 'default',
  eager: true,
});
const ROOT = new URL('file:///api/client/src/');

/** The packages that are bundled into the parts that the library loads on demand, and the feature that may use each. */
const BUNDLED = {
  '@hpke/core': 'encryption',
  '@litertjs/core': 'backgrounds',
  '@mediapipe/selfie_segmentation': 'backgrounds',
  '@sapphi-red/web-noise-suppressor': 'noise',
};

function isBundled(specifier: string, file: URL): boolean {
  return Object.entries(BUNDLED).some(
    ([name, feature]) =>
      `${specifier}/`.startsWith(`${name}/`) && file.href.startsWith(`${ROOT.href}features/${feature}/`),
  );
}

/** A library file's imports from outside the library. */
function importsFromElsewhere(path: string, source: string): string[] {
  const file = new URL(path.replace('../../client/src/', ''), ROOT);
  const specifiers = [...source.matchAll(/(?:\bfrom|\bimport)\s*\(?\s*'([^']+)'/gu)].map(
    ([, specifier = '']) => specifier,
  );
  return specifiers.filter((specifier) =>
    specifier.startsWith('.') ? !new URL(specifier, file).href.startsWith(ROOT.href) : !isBundled(specifier, file),
  );
}

describe('the client library depends only on what it bundles, and never on the web client', () => {
  it.each(Object.entries(SOURCES))('%s', (path, source) =>
    expect(importsFromElsewhere(path, source)).toEqual(
      /\/testing\/(?:wait|fake-call)\.ts$/u.test(path) ? ['vitest'] : [],
    ),
  );

  it('finds what does', () => {
    const source =
      "import { a } from './a';\nimport 'svelte';\nimport '@hpke/core';\nexport * from '../../../web/src/call/tiles';\nconst b = await import('../b');";
    expect(importsFromElsewhere('../../client/src/media/c.ts', source)).toEqual([
      'svelte',
      '@hpke/core',
      '../../../web/src/call/tiles',
    ]);
  });
});
