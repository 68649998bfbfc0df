import { Invitations, type UserImport } from '@plenary/client';
import { render, screen } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { click, fill, isGone, shows, showsAlert, textsOf, user, valueOf } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import ImportDialog from './ImportDialog.svelte';

const ROUTE = 'POST /api/auth/invitations/import';

const PREVIEW: UserImport = {
  people: [{ row: 2, email: 'ada@example.org', name: 'Micha³', user_type: null, status: 'new', link: null }],
  skipped: [{ row: 3, email: 'bob@example.org', name: 'Bob', reason: 'inactive' }],
  faults: [],
  encoding: 'windows-1252',
  is_encoding_guessed: true,
  columns: [
    { label: 'Email', field: 'email' },
    { label: 'Uczeń', field: 'ignored' },
  ],
  ignored_columns: ['Uczeń'],
  is_mailed: false,
};

async function choose(): Promise<void> {
  render(ImportDialog, { invitations: new Invitations(signedIn().api), oninvited: vi.fn(), onclose: vi.fn() });
  await user.upload(await screen.findByTestId('import-file'), new File(['…'], 'users.csv'));
  await server.received(ROUTE);
}

it('shows how a file was read, and imports it with the corrections', async () => {
  server.respond(ROUTE, PREVIEW);
  await choose();
  await shows('import-summary', '1 person will be invited. Skipped rows: 1.');
  expect(textsOf('import-preview', 'tbody td:last-child')).toEqual(['Suspended or left', 'New']);
  expect(await valueOf('import-encoding')).toBe('windows-1252');
  await shows('encoding-guessed', 'Check the names');

  server.respond(ROUTE, { ...PREVIEW, encoding: 'windows-1250', is_encoding_guessed: false });
  await fill({ 'import-encoding': 'windows-1250', 'import-column-1': 'name' });
  await server.received(ROUTE);
  await server.received(ROUTE);
  await isGone('encoding-guessed');
  const corrections = { encoding: 'windows-1250', columns: 'email,name' };
  expect(server.queries.get(ROUTE)).toMatchObject({ ...corrections, dry_run: 'true', list_faults: 'true' });

  await click('confirm-import');
  await server.received(ROUTE);
  expect(server.queries.get(ROUTE)).toEqual({ ...corrections, dry_run: 'false', send_email: 'true' });
  await shows('import-summary', 'Invited 1 person.');
});

it('offers the columns of a file with faults, but no import', async () => {
  const unused = Array.from({ length: 10 }, (_, at) => ({ label: `Phone ${String(at)}`, field: 'ignored' }));
  server.respond(ROUTE, { ...PREVIEW, faults: ['row 4: no address'], columns: [...PREVIEW.columns, ...unused] });
  await choose();
  await showsAlert('row 4: no address');
  await isGone('confirm-import');
  expect(textsOf('import-columns', 'bdi')).toEqual(['Email']);
  await click('all-columns');
  expect(textsOf('import-columns', 'bdi')).toHaveLength(12);
});

it('lets the administrator confirm columns that are not clear', async () => {
  server.respond(ROUTE, { ...PREVIEW, people: [], skipped: [], faults: ['the meaning of the columns is not clear'] });
  await choose();
  await showsAlert('the meaning of the columns is not clear');
  server.respond(ROUTE, PREVIEW);
  await click('confirm-columns');
  await server.received(ROUTE);
  expect(server.queries.get(ROUTE)).toMatchObject({ columns: 'email,ignored', dry_run: 'true' });
  await screen.findByTestId('confirm-import');
});

it('lets the administrator choose the encoding of a file that could not be read', async () => {
  server.refuse(ROUTE, 400, { code: 'VALIDATION_FAILED', message: 'row 3 has characters in another encoding' });
  await choose();
  await showsAlert('row 3');
  server.respond(ROUTE, PREVIEW);
  await fill({ 'import-encoding': 'windows-1252' });
  await server.received(ROUTE);
  await isGone('import-faults');
  await screen.findByTestId('confirm-import');
});
