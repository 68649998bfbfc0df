import { expect, it } from 'vitest';

import { ReceivedMedia } from './received';
import { Reception } from './reception';

function reception(id: number): Reception {
  const one = new Reception(id);
  for (const kind of ['audio', 'video'] as const) one.add({ mid: kind, kind, stream: {} as MediaStream });
  return one;
}

it('plays the audio of a standby before its session begins, and the old audio again if that fails', () => {
  const [received, standby] = [new ReceivedMedia(() => undefined), reception(2)];
  const audible = (): object => Object.fromEntries(received.streams.map((stream) => [stream.key, stream.audible]));
  received.begin(reception(1));
  received.prepare(standby);
  expect(audible()).toEqual({ '1/audio': true, '1/video': true, '2/audio': false });
  received.hear(standby);
  expect(audible()).toEqual({ '1/audio': false, '1/video': false, '2/audio': true });
  standby.pc = { connectionState: 'closed' } as RTCPeerConnection;
  received.update();
  expect(audible()).toEqual({ '1/audio': true, '1/video': true });
});

it('has the muted streams of a prepared join, and drops them if the join takes another connection', () => {
  const [received, prepared] = [new ReceivedMedia(() => undefined), reception(1)];
  const audible = (): object => Object.fromEntries(received.streams.map((stream) => [stream.key, stream.audible]));
  received.prepare(prepared);
  received.prepare(prepared);
  expect(received.streams).toHaveLength(2);
  expect([audible(), received.slots]).toEqual([{ '1/audio': false, '1/video': false }, []]);
  prepared.pc = { connectionState: 'closed' } as RTCPeerConnection;
  received.begin(reception(2));
  expect(audible()).toEqual({ '2/audio': true, '2/video': true });
});
