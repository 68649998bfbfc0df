import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { click, shows } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import UnconfirmedEmails from './UnconfirmedEmails.svelte';

const email = 'new@example.org';

it('requests a link for an unconfirmed address', async () => {
  render(UnconfirmedEmails, { session: signedIn({ unconfirmed_emails: [email], sends_mail: true }) });
  await click('send-confirmation');
  expect(await server.received('POST /api/me/emails/request')).toEqual({ email });
  await shows('unconfirmed-emails', `on its way to ${email}`);
});

it('refers the user to an administrator if the server sends no email', async () => {
  render(UnconfirmedEmails, { session: signedIn({ unconfirmed_emails: [email], sends_mail: false }) });
  await shows('unconfirmed-emails', 'ask an administrator');
  expect(screen.queryByTestId('send-confirmation')).toBeNull();
});

it('confirms the address of a link, and takes its token out of the address bar', async () => {
  history.replaceState(null, '', '/account#confirm=a.b.c');
  render(UnconfirmedEmails, { session: signedIn({ unconfirmed_emails: [email] }) });
  expect(await server.received('POST /api/me/emails/confirm')).toEqual({ token: 'a.b.c' });
  await shows('unconfirmed-emails', 'Sign in again');
  expect(location.hash).toBe('');
});
