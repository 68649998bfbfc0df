import { screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { joinAs, MEETING, push, setMember } from '../testing/call';
import { click, hasFocus, press, textsOf } from '../testing/page';
import { server } from '../testing/server';

async function show(page: number, presenter = 'ada'): Promise<void> {
  for (const one of [1, 2, 3]) server.respond(`GET ${MEETING}/whiteboards/deck/slides/${String(one)}`, {});
  const slides = { pages: 3, ready: 3, presenter, current: { page, width: 1600, height: 900, text: '' } };
  await push({ type: 'whiteboards', whiteboards: [{ id: 'deck', name: 'Heat', created_at: '', shown: true, slides }] });
}

const isSlideSmall = (): boolean => textsOf('enlarge-slides').length > 0;

it('gives the stage to the newest of a slide and a shared screen, or to what the user chooses', async () => {
  await joinAs('attendee');
  await show(1);
  await setMember('Ada', { tracks: [{ source: 'screen' }] });
  expect(isSlideSmall()).toBe(true);
  await show(2);
  expect(isSlideSmall()).toBe(false);
  await setMember('Bob', { tracks: [{ source: 'screen' }] });
  expect(isSlideSmall()).toBe(true);
  await click('enlarge-slides');
  expect(isSlideSmall()).toBe(false);
});

it('shows a presenter thumbnails, whose arrow keys turn no page', async () => {
  await joinAs('host');
  await show(1, 'me');
  await click('slide-thumbnails');
  expect(screen.getByTestId('next-slide').dataset['page']).toBe('2');
  await press('thumbnail-1', '{End}');
  await hasFocus('thumbnail-3');
  expect(screen.getByTestId('slide-number')).toHaveProperty('value', '1');
  await press('thumbnail-3', '{Enter}');
  expect(screen.getByTestId('slide-number')).toHaveProperty('value', '3');
  expect(textsOf('next-slide')).toEqual(['This is the last slide.']);
});

it('offers an attendee neither thumbnails, the pointer nor handing out', async () => {
  localStorage.setItem('plenary.thumbnails', 'shown');
  await joinAs('attendee');
  await show(1);
  await click('slides-menu', 'action-pdf');
  await screen.findByTestId('download-pdf-now');
  expect(['thumbnails', 'slide-thumbnails', 'slide-pointer', 'hand-out'].flatMap((id) => textsOf(id))).toEqual([]);
});
