// For the Node.js scripts and tests outside this package, which has eslint installed. scripts/check selects the files.

import js from '@eslint/js';
import globals from 'globals';
import ts from 'typescript-eslint';

export default [
  js.configs.recommended,
  ...ts.config({ files: ['**/*.ts'], extends: [ts.configs.strict, ts.configs.stylistic] }),
  {
    // Functions for `page.evaluate` run in the browser.
    languageOptions: { globals: { ...globals.node, ...globals.browser } },
    rules: { eqeqeq: 'error', 'prefer-const': 'error' },
  },
];
