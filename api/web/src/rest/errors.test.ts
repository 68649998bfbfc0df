import { ApiError } from '@plenary/client';
import { expect, it } from 'vitest';

import protocol from '../../../client/src/protocol/generated.ts?raw';
import restCodes from '../../../src/http/problem/code.rs?raw';
import { notesPanelText } from '../features/notes/en-live';
import { errors as pollErrors } from '../features/polls/en-errors';
import { text } from '../text';
import { callErrorMessage, errorMessage } from './errors';

const OF_FEATURES = import.meta.glob<object>('../features/*/en-errors.ts', { eager: true, import: 'errors' });

/** The codes that only other programs get, or a page with a bug. */
const FOR_PROGRAMS = [
  'ALREADY_JOINED',
  'EVENTS_GONE',
  'IDEMPOTENCY_KEY_REUSED',
  'MALFORMED_CANDIDATE',
  'MALFORMED_JSON',
  'MALFORMED_MESSAGE',
  'MALFORMED_SDP',
  'METHOD_NOT_ALLOWED',
  // The client library sends the edit again.
  'NOTES_BEHIND',
  'NOT_ACCEPTABLE',
  'RANGE_NOT_SATISFIABLE',
  // The sign-in page offers the organisations instead.
  'TENANT_REQUIRED',
  'UNKNOWN_TYPE',
];

it('has a text for every code of the server that a person can meet', () => {
  const signalling = /type ErrorCode =[^;]+/u.exec(protocol)?.[0] ?? '';
  const codes = new Set((restCodes + signalling).match(/(?<=["'])[A-Z][A-Z\d_]+(?=["'])/gu));
  const known = [text.errors, notesPanelText.errors, ...Object.values(OF_FEATURES)].flatMap(Object.keys);
  expect([...codes].filter((code) => !known.includes(code)).sort()).toEqual(FOR_PROGRAMS);
});

it('names a limit and the way on, instead of a conflict', () => {
  const refusal = (name: string) => errorMessage({ code: 'CONFLICT', message: 'too many', limit: { name, max: 20 } });
  expect(refusal('whiteboards_per_date')).toBe(
    'A meeting can have 20 PDFs and whiteboards on each date. Delete one first.',
  );
  expect(refusal('webhooks')).toMatch(/^The limit of 20 is reached\..*too many/u);
});

it('has a message of its own for a code that it knows', () => {
  const error = new ApiError(401, 'AUTHENTICATION_REQUIRED', 'a user token is needed: send `Authorization`');
  expect(errorMessage(error)).toBe(text.errors.AUTHENTICATION_REQUIRED);
});

it('shows the details of an error that it does not know', () => {
  expect(errorMessage(new ApiError(400, 'VALIDATION_FAILED', 'meeting_name: is too long'))).toContain(
    'meeting_name: is too long',
  );
  expect(errorMessage(new Error('no session description'))).toContain('no session description');
});

it.each(['QUOTA_REACHED', 'MEMORY_LOW'])("shows the server's message for %s", (code) => {
  const error = new ApiError(409, code, 'ask the operator to raise `quotas.user_mb`');
  expect(callErrorMessage(error)).toMatch(/\. \(Technical details: ask the operator to raise quotas\.user_mb\)$/u);
});

it('does not speak of joining to somebody who is in the meeting', () => {
  const error = new ApiError(403, 'ACCESS_DENIED', 'nobody else can remove the creator of a meeting');
  expect([errorMessage(error), callErrorMessage(error)]).toEqual([
    text.errors.ACCESS_DENIED,
    text.callErrors.ACCESS_DENIED,
  ]);
  expect(callErrorMessage(new ApiError(409, 'POLL_NOT_OPEN', ''))).toBe(pollErrors.POLL_NOT_OPEN);
});

it('passes on the reason that a host gave for a removal', () => {
  const close = { code: 'removed', message: 'a host removed you from the meeting: too loud', rejoin: false };
  expect(errorMessage(close)).toMatch(/: too loud$/u);
  expect(errorMessage({ ...close, message: 'a host removed you from the meeting' })).toBe(text.errors.removed);
});
