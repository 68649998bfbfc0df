// The types themselves are tested in `testing/typed-requests.ts`.
import ts from 'typescript';
import { expect, it } from 'vitest';

import build from '../../tsconfig.build.json';
import meeting from '../meeting.ts?raw';
import api from './api.ts?raw';

it.each([
  ['request', api],
  ['inMeeting', api],
  ['rest', meeting],
])('the package declares only the released, untyped signature of `%s`', (name, source) => {
  const { outputText } = ts.transpileDeclaration(source, { compilerOptions: build.compilerOptions });
  const signatures = outputText.split('\n').filter((line) => new RegExp(`^ +${name}[<(]`, 'u').test(line));
  expect(signatures).toEqual([
    expect.stringMatching(/path: string, body\?: object, options\?: RequestOptions\): Promise<Untyped>;$/u),
  ]);
});
