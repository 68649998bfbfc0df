import { expect, it } from 'vitest';

import { withMusic, withStereo } from './stereo';

const audio = (more = ''): string =>
  `m=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=fmtp:111 minptime=10;useinbandfec=1${more}\r\n`;
const video = 'm=video 9 UDP/TLS/RTP/SAVPF 96\r\n';

it('adds the parameter of each audio m-line', () => {
  const offer = `v=0\r\n${audio()}${video}${audio()}${audio()}`;
  const changed = `v=0\r\n${audio()}${video}${audio(';sprop-stereo=1')}${audio(';stereo=1')}`;
  expect(withStereo(offer, [undefined, 'sprop-stereo=1', 'stereo=1'])).toBe(changed);
});

it('adds no parameter twice', () => {
  const firefox =
    'v=0\r\nm=audio 9 UDP/TLS/RTP/SAVPF 109 9\r\na=fmtp:109 maxplaybackrate=48000;stereo=1;useinbandfec=1\r\na=fmtp:101 0-15\r\n';
  expect(withStereo(firefox, ['stereo=1'])).toBe(firefox);
  expect(withStereo(firefox, ['sprop-stereo=1'])).toContain('stereo=1;useinbandfec=1;sprop-stereo=1\r\na=fmtp:101');
});

it("changes only the microphone's m-line of an answer for music", () => {
  const answer = (...parameters: string[]): string =>
    parameters.map((one) => `m=audio 9\r\na=fmtp:111 useinbandfec=1;${one}\r\n`).join('');
  expect(withMusic(answer('usedtx=1', 'usedtx=1'))).toBe(answer('stereo=1', 'usedtx=1'));
});
