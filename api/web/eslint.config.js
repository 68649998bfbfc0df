import js from '@eslint/js';
import svelte from 'eslint-plugin-svelte';
import globals from 'globals';
import ts from 'typescript-eslint';

import svelteConfig from './svelte.config.js';

/** TypeScript allows these along with `findLast`, but the oldest supported browsers lack them. */
const newerMethods = ['toSorted', 'toReversed', 'toSpliced', 'with'].map((property) => ({
  property,
  message: 'Not in all supported browsers.',
}));

const shortWaits = ['waitFor', 'waitUntil'].map((property) => ({
  object: 'vi',
  property,
  message: 'Its deadline is too short for a busy machine. Use api/client/src/testing/wait.ts.',
}));

/** Svelte turns a component's `--name` attribute into a `style` attribute, too. */
const inlineStyles = {
  selector: 'SvelteAttribute[key.name=/^(style$|--)/]',
  message: 'The content security policy blocks this in Firefox. Use a class or a style: directive.',
};

export default ts.config(
  { ignores: ['dist/'] },
  js.configs.recommended,
  ...ts.configs.strict,
  ...ts.configs.stylistic,
  ...svelte.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    rules: {
      'max-lines': ['error', { max: 400, skipBlankLines: true, skipComments: true }],
      'max-lines-per-function': ['error', { max: 60, skipBlankLines: true, skipComments: true }],
      'no-console': 'error',
      eqeqeq: 'error',
      'no-restricted-properties': ['error', ...newerMethods],
      // The type checker covers this.
      'no-undef': 'off',
    },
  },
  { files: ['*.config.*'], languageOptions: { globals: globals.node }, rules: { 'no-console': 'off' } },
  {
    files: ['**/*.test.ts'],
    rules: { 'max-lines-per-function': 'off', 'no-restricted-properties': ['error', ...newerMethods, ...shortWaits] },
  },
  { files: ['**/generated.ts', 'src/text/languages/*.ts'], rules: { 'max-lines': 'off' } },
  {
    files: ['**/*.svelte', '**/*.svelte.ts'],
    languageOptions: { parserOptions: { parser: ts.parser, extraFileExtensions: ['.svelte'], svelteConfig } },
    rules: { 'no-restricted-syntax': ['error', inlineStyles] },
  },
);
