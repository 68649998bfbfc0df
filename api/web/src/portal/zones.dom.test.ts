import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { click, clickRole, fill, user, valueOf } from '../testing/page';
import ZoneField from './ZoneField.svelte';

const offered = (): unknown[] => screen.queryAllByRole('option').map(({ firstChild }) => firstChild?.textContent);

it('finds a zone by its current name, its former name or the name of its time', async () => {
  render(ZoneField, { label: 'Time zone', testid: 'zone', value: 'Europe/Kiev' });
  expect(await valueOf('zone')).toBe('Europe/Kyiv');
  for (const search of ['kolkata', 'Calcutta', 'india standard']) {
    await fill({ zone: search });
    expect(offered()).toContain('Asia/Kolkata');
    expect(offered().length).toBeLessThan(4);
  }
  await fill({ zone: 'ri' });
  expect(offered()[0]).toBe('America/Argentina/La Rioja');
  await fill({ zone: 'kolkata' });
  await clickRole('option', /Kolkata/u);
  expect([await valueOf('zone'), offered()]).toEqual(['Asia/Kolkata', []]);
});

it('works by keyboard, and keeps the zone if nothing matches', async () => {
  render(ZoneField, { label: 'Time zone', testid: 'zone', value: 'Europe/Berlin' });
  await click('zone');
  await user.keyboard('{ArrowDown}{Enter}');
  expect(await valueOf('zone')).toBe('Europe/Bratislava');
  await fill({ zone: 'Atlantis' });
  await user.tab();
  expect(await valueOf('zone')).toBe('Europe/Bratislava');
});
