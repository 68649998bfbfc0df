import { expect, it } from 'vitest';

import type { Interest } from '../protocol/messages';
import { Subscriptions } from './subscriptions';

function subscribed(): { subscriptions: Subscriptions; sent: Interest['video'][] } {
  const sent: Interest['video'][] = [];
  return { subscriptions: new Subscriptions(({ video }) => sent.push(video)), sent };
}

it('leaves out the chosen cameras in audio-only mode, also in a new session', () => {
  const { subscriptions, sent } = subscribed();
  const [camera, screen] = (['camera', 'screen'] as const).map((source) => ({ participant: 'ada', source }));
  const video = { mode: 'tracks', tracks: [camera, screen] } as Interest['video'];
  subscriptions.set({ audio: true, video });
  subscriptions.setAudioOnly(true);
  subscriptions.resend();
  subscriptions.setAudioOnly(false);
  const screenOnly = { mode: 'tracks', tracks: [screen] };
  expect(sent).toEqual([video, screenOnly, screenOnly, video]);
});

it('receives only as many videos as there are screens when the node chooses', () => {
  const { subscriptions, sent } = subscribed();
  subscriptions.resend();
  subscriptions.setAudioOnly(true);
  subscriptions.setScreens(1);
  subscriptions.setScreens(1);
  subscriptions.setAudioOnly(false);
  expect(sent).toEqual([0, 1, 25].map((max) => ({ mode: 'speakers', max })));
});
