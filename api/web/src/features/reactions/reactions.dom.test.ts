import { screen, within } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { requestsTo } from '../../../../client/src/testing/fake-socket';
import { joinAs, MEETING, push, setMember, STARTED_AT } from '../../testing/call';
import { chord, click, clickRole, hasFocus, press, shows, textsOf, user } from '../../testing/page';
import { server } from '../../testing/server';

const sent = (type: string) => requestsTo(1).filter((request) => request.type === type);

it('raises and lowers a hand, and lists hands in the order in which they were raised', async () => {
  await joinAs('attendee');
  await click('open-people', 'hand');
  await setMember('Me', { hand_raised_at: STARTED_AT });
  await setMember('Ada', { hand_raised_at: '2026-01-01T10:00:01Z' });
  await shows('hand-announcement', 'Ada raised a hand');
  expect(textsOf('hands', '[data-testid=person-name]')).toEqual(['Me (you)', 'Ada']);
  expect(textsOf('hand-badge')).toHaveLength(2);
  await chord(1);
  expect(sent('hand')).toMatchObject([{ raised: true }, { raised: false }]);
});

it('leads a host from the notice about a hand to the list of people', async () => {
  await joinAs('host');
  await setMember('Ada', { hand_raised_at: STARTED_AT });
  await user.click(within(screen.getByTestId('notices')).getByText(/Ada raised a hand/u));
  expect(textsOf('hands', '[data-testid=person-name]')).toEqual(['Ada']);
  expect(textsOf('people-list', '[data-testid=person-name]')).toEqual(['Me (you)', 'Ada']);
  await click('lower-all');
  await server.received(`DELETE ${MEETING}/hands`);
});

it('closes only the menu of reactions with Escape, and sends the chosen reaction', async () => {
  await joinAs('attendee');
  await user.keyboard('p');
  await press('react', '{Enter}{Tab}{Escape}');
  await hasFocus('react');
  expect(textsOf('panel-people')).toHaveLength(1);
  await click('react');
  await clickRole('button', 'Clap');
  expect(sent('react')).toMatchObject([{ reaction: '👏' }]);
  await push({ type: 'reactions', reactions: [{ reaction: '👏', count: 1 }] });
  await shows('reactions', '👏');
});
