import { ApiError } from '@plenary/client';
import { expect, it } from 'vitest';

import { text } from '../text';
import { callErrorMessage, errorMessage } from './errors';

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
  expect(callErrorMessage(error)).toBe('A limit was reached (ask the operator to raise quotas.user_mb).');
});

it('does not speak of joining to somebody who is in the meeting', () => {
  const error = new ApiError(403, 'ACCESS_DENIED', 'nobody else can remove the creator of a meeting');
  expect([errorMessage(error), callErrorMessage(error)]).toEqual([
    text.errors.ACCESS_DENIED,
    text.callErrors.ACCESS_DENIED,
  ]);
  expect(callErrorMessage(new ApiError(409, 'POLL_NOT_OPEN', ''))).toBe(text.errors.POLL_NOT_OPEN);
});

it('passes on the reason that a host gave for a removal', () => {
  const close = { code: 'removed', message: 'a host removed you from the meeting: too loud', rejoin: false };
  expect(errorMessage(close)).toMatch(/: too loud$/u);
  expect(errorMessage({ ...close, message: 'a host removed you from the meeting' })).toBe(text.errors.removed);
});
