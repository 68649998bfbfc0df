// Both ends of the messages between `<plenary-meeting>` and its frame.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import '../../../../client/src/embed';
import { server } from '../../testing/server';
import { ParentPage } from './parent-page';

const [SITE, APPLICATION] = ['https://meet.example.org', 'https://app.example.org'];
const LINK = `${SITE}/video/m/meeting_1#link=secret`;
const inFrame = { postMessage: vi.fn() };

function deliver(data: unknown, origin: string, source: object): void {
  dispatchEvent(Object.assign(new Event('message'), { data, origin, source }));
}

async function embed(src = LINK) {
  const element = document.createElement('plenary-meeting');
  // A real frame would load its URL.
  const frame = Object.assign(document.createElement('span'), { contentWindow: inFrame });
  const events: string[] = [];
  element.addEventListener('error', ({ detail }) => events.push(detail.code));
  element.addEventListener('left', ({ detail }) => events.push(detail.reason));
  element.src = src;
  document.body.append(element);
  const creation = vi.spyOn(document, 'createElement').mockReturnValue(frame);
  await vi.advanceTimersByTimeAsync(1);
  creation.mockRestore();
  return { element, frame, events };
}

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('isSecureContext', true);
  inFrame.postMessage.mockClear();
  server.respond('GET /video/api/meeting/meeting_1/embedding', { allowed: true });
});
afterEach(() => {
  document.body.replaceChildren();
  vi.useRealTimers();
});

it('lets the element hear only its own frame, and send only to that origin', async () => {
  const { element, events } = await embed();
  const left = (reason: string): object => ({ plenary: 'event', type: 'left', detail: { reason } });
  deliver(left('another origin'), APPLICATION, inFrame);
  deliver(left('another window'), SITE, {});
  deliver(left('removed'), SITE, inFrame);
  expect(events).toEqual(['removed']);
  element.leave();
  expect(inFrame.postMessage.mock.calls).toEqual([[{ plenary: 'leave' }, SITE]]);
});

it('lets the frame hear only its parent, and send only to that origin', async () => {
  history.replaceState(null, '', `/m/meeting_1?parent=${APPLICATION}`);
  const parent = { postMessage: vi.fn() };
  vi.stubGlobal('parent', parent);
  const state = new ParentPage().greet();
  deliver({ plenary: 'welcome', state: 'another origin' }, SITE, parent);
  deliver({ plenary: 'welcome', state: 'another window' }, APPLICATION, {});
  deliver({ plenary: 'welcome', state: 'kept' }, APPLICATION, parent);
  expect(await state).toBe('kept');
  expect(parent.postMessage.mock.calls).toEqual([[{ plenary: 'hello' }, APPLICATION]]);
});

it('hands the state back to a reloaded frame, even if the parent has no storage', async () => {
  vi.stubGlobal('sessionStorage', undefined);
  await embed();
  deliver({ plenary: 'keep', state: 'kept' }, SITE, inFrame);
  deliver({ plenary: 'hello' }, SITE, inFrame);
  expect(inFrame.postMessage.mock.calls).toEqual([[{ plenary: 'welcome', state: 'kept' }, SITE]]);
});

it('repeats a command for a frame that was loading, until it is acknowledged', async () => {
  const { element } = await embed();
  element.mute();
  inFrame.postMessage.mockClear();
  for (const plenary of ['ready', 'ack', 'ready']) deliver({ plenary }, SITE, inFrame);
  expect(inFrame.postMessage.mock.calls).toEqual([[{ plenary: 'mute', device: 'microphone' }, SITE]]);
});

it.each(['undefined', 'javascript:void 0', `${SITE}/m/abc-defg-hij`, `${SITE}/admin`])('refuses %s', async (src) => {
  const { frame, events } = await embed(src);
  expect([events, frame.isConnected]).toEqual([['INVALID_LINK'], false]);
});

it('explains a silent frame, until it answers', async () => {
  const { element, frame, events } = await embed();
  frame.dispatchEvent(new Event('load'));
  await vi.runOnlyPendingTimersAsync();
  expect(events).toEqual(['NOT_LOADED']);
  expect(element.shadowRoot?.textContent).toContain('frame-src');
  deliver({ plenary: 'hello' }, SITE, inFrame);
  expect(element.shadowRoot?.textContent).toBe('');
});
