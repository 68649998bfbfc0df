import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { fill, textsOf, user, valueOf } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import AuditSection from './AuditSection.svelte';

const ENTRY = { user_id: 'ada', name: 'Ada', meeting_id: null, participant_ids: [], timestamp: '2026-01-01T10:00:00Z' };

it('filters by person and action, also after a reload', async () => {
  const session = signedIn();
  server.respond('GET /api/audit', []);
  server.respond('GET /api/users', { users: [session.me] });
  const { unmount } = render(AuditSection, { session });
  await fill({ 'audit-person': 'ada' });
  await user.click(await screen.findByText('ada@example.org'));
  await user.selectOptions(screen.getByLabelText('Action'), 'key.');
  unmount();

  server.respond(
    'GET /api/audit',
    ['key.revoke', 'key.create'].map((action) => ({ ...ENTRY, action })),
  );
  render(AuditSection, { session });
  await screen.findByTestId('audit');
  expect(server.queries.get('GET /api/audit')).toEqual({ user_id: 'ada', action: 'key.', limit: '50' });
  expect(textsOf('audit', 'tbody td:first-child')).toEqual(['Revoked an API key', 'Created an API key']);
  expect(await valueOf('audit-person')).toBe('Ada');
});
