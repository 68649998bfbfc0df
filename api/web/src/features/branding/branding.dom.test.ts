import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { click, fill, user } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import BrandingForm from './BrandingForm.svelte';

it('saves a name, a colour and a link, and completes their notation', async () => {
  const stored = { name: null, colour: null, logo_url: null, links: [] };
  server.respond('PATCH /api/branding', stored);
  render(BrandingForm, { api: signedIn().api, stored });
  await fill({ 'brand-name': ' School ', 'brand-colour': 'aa3300' });
  await click('add-link');
  await user.keyboard('Terms{Tab}example.org');
  await click('save-branding');
  expect(await server.received('PATCH /api/branding')).toEqual({
    name: 'School',
    colour: '#aa3300',
    logo: null,
    links: [{ label: 'Terms', url: 'https://example.org' }],
  });
  await screen.findByText(/saved/iu);
});
