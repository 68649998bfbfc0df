import { expect, it, vi } from 'vitest';

import { Api } from '../../rest/api';
import { fakeCall, pass, socketsWith } from '../../testing/fake-call';
import { FakeSocket, requestsTo } from '../../testing/fake-socket';
import { Slides } from './slides';

const SLIDE = {
  width: 1600,
  height: 900,
  text: 'Größe\nTwo',
  small: new Blob(['small']),
  large: new Blob(['large']),
};

const turnsAt = (node: number) => requestsTo(node).flatMap((one) => (one.type === 'turn_slide' ? one.page : []));
const refusal = (status: number, code: string) => Response.json({ code }, { status, headers: { 'retry-after': '0' } });

async function inCall(): Promise<Slides> {
  const meeting = fakeCall({ media: false });
  await meeting.join({ name: 'Me' });
  return new Slides(meeting);
}

function outsideCall(...responses: Response[]) {
  const fetch = vi.fn<(url: string, init?: RequestInit) => Promise<Response>>(
    async () => responses.shift() ?? Response.json({ data: {} }),
  );
  return {
    fetch,
    slides: Slides.of(new Api('http://node/', { fetch }), 'meeting_1'),
  };
}

it('skips the pages that are passed while a turn is on its way', async () => {
  const slides = await inCall();
  FakeSocket.slow = { 1: 'turn_slide' };
  const turns = [2, 3, 4, 5].map((page) => slides.turn('deck', page));
  expect(turnsAt(1)).toEqual([2]);
  FakeSocket.slow = {};
  socketsWith('turn_slide')[0]?.answer();
  await Promise.all(turns);
  expect(turnsAt(1)).toEqual([2, 5]);
});

it('repeats a turn on the next node', async () => {
  const slides = await inCall();
  FakeSocket.slow = { 1: 'turn_slide' };
  const turn = slides.turn('deck', 2);
  socketsWith('turn_slide')[0]?.reset();
  await pass(2000);
  await turn;
  expect([2, 3].flatMap(turnsAt)).toEqual([2]);
});

it('reports a refused turn, and sends the next one', async () => {
  const slides = await inCall();
  FakeSocket.unknown = 'turn_slide';
  await expect(slides.turn('deck', 2)).rejects.toMatchObject({
    code: 'UNKNOWN_TYPE',
  });
  FakeSocket.unknown = undefined;
  await slides.turn('deck', 3);
  expect(turnsAt(1)).toEqual([2, 3]);
});

it('uploads a page as a form', async () => {
  const { slides, fetch } = outsideCall();
  await slides.add('deck', 2, 10, SLIDE);
  const [url, init] = fetch.mock.calls[0] ?? [];
  expect(url).toBe('http://node/api/meeting/meeting_1/whiteboards/deck/slides/2?pages=10&width=1600&height=900');
  const form = await new Request(String(url), init).formData();
  expect(Object.fromEntries(form)).toEqual({
    small: 'small',
    large: 'large',
    text: SLIDE.text,
  });
});

it('repeats an upload after the rate limit, but not after another refusal', async () => {
  const { slides, fetch } = outsideCall(refusal(429, 'RATE_LIMIT_EXCEEDED'), refusal(409, 'CONFLICT'));
  await expect(slides.add('deck', 1, 1, SLIDE)).rejects.toMatchObject({
    code: 'CONFLICT',
  });
  expect(fetch).toHaveBeenCalledTimes(2);
});

it('cancels an upload', async () => {
  const { slides, fetch } = outsideCall();
  const cancel = new AbortController();
  const upload = slides.add('deck', 1, 1, SLIDE, { signal: cancel.signal });
  cancel.abort();
  await expect(upload).rejects.toMatchObject({ name: 'AbortError' });
  expect(fetch.mock.calls[0]?.[1]?.signal?.aborted).toBe(true);
});

it('repeats an upload before the meeting while the cluster recovers', async () => {
  const { fetch, slides } = outsideCall(refusal(503, 'NO_QUORUM'));
  const added = slides.add('deck', 1, 1, SLIDE);
  await pass(1000);
  await added;
  expect(fetch).toHaveBeenCalledTimes(2);
});
