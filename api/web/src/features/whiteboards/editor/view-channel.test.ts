import { afterEach, expect, it, vi } from 'vitest';

import type { ChannelMeeting } from '../channel';
import type { View } from './framing';
import { ViewChannel } from './view-channel';

const VIEW: View = { box: [0, 0, 800, 600], zoom: 1 };

afterEach(() => void vi.useRealTimers());

function open() {
  const [on, request, onview] = [vi.fn(() => vi.fn()), vi.fn(() => Promise.resolve()), vi.fn()];
  const channel = new ViewChannel({ on, request } as unknown as ChannelMeeting, 'board', onview);
  const [[, listener]] = on.mock.calls as unknown as [[string, (message: object) => void]];
  const receive = (participant: string, payload: unknown): void =>
    listener({ participant, topic: 'whiteboard-view', payload });
  return { channel, request, onview, receive };
}

it("accepts only the presenter's views of this whiteboard, and no nonsense", () => {
  const { channel, onview, receive } = open();
  channel.presenter = 'ada';
  receive('bob', { whiteboard: 'board', ...VIEW });
  receive('ada', { whiteboard: 'other', ...VIEW });
  receive('ada', null);
  receive('ada', { whiteboard: 'board', ...VIEW });
  expect(onview.mock.calls).toEqual([[VIEW]]);
  for (const wrong of [{ zoom: 0 }, { box: [0, 0, 0, 0] }, { box: [0, 0, 1e300, 1] }, { box: ['0', 0, 1, 1] }]) {
    receive('ada', { whiteboard: 'board', ...VIEW, ...wrong });
    expect(onview).toHaveBeenLastCalledWith(undefined);
  }
});

it('repeats the view for those who come later, until it is closed', () => {
  vi.useFakeTimers();
  const { channel, request } = open();
  channel.present(VIEW);
  vi.advanceTimersByTime(1500);
  channel.present(VIEW);
  vi.advanceTimersByTime(500);
  channel.close();
  vi.advanceTimersByTime(10_000);
  const message = { type: 'data', topic: 'whiteboard-view', payload: { whiteboard: 'board', ...VIEW } };
  expect(request.mock.calls).toEqual([[message], [message]]);
});
