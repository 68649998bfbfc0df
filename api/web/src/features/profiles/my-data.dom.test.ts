import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { ownPolicy } from '../../testing/policies';
import { signedIn } from '../../testing/server';
import MyData from './MyData.svelte';

it('refers a user who may not erase their data to an administrator', async () => {
  render(MyData, { session: signedIn({ policy: ownPolicy({ rights: [] }) }) });
  await screen.findByText(/ask an administrator/u);
  expect(screen.queryByTestId('erase-data')).toBeNull();
});
