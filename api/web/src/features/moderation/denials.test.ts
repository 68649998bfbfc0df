import { OPEN_SETTINGS, type Member } from '@plenary/client';
import { expect, it } from 'vitest';

import { denialOf } from './denials';

const attendee: Member = { id: 'ada', name: 'Ada', role: 'attendee', tracks: [] };
const host: Member = { ...attendee, role: 'host' };

it('says what the meeting does not have, also to hosts', () => {
  const settings = { ...OPEN_SETTINGS, disabled: ['audio' as const, 'video' as const] };
  for (const member of [attendee, host]) {
    expect(denialOf('unmute', settings, member)).toBe('Audio is turned off for this meeting.');
    expect(denialOf('camera', settings, member)).toBe('Video is turned off for this meeting.');
    expect(denialOf('share_screen', settings, member)).toBeUndefined();
  }
});

it('says what the hosts do not allow to attendees', () => {
  const settings = { ...OPEN_SETTINGS, denied: ['unmute' as const] };
  expect(denialOf('unmute', settings, attendee)).toMatch(/Raise your hand/u);
  expect(denialOf('unmute', settings, { ...attendee, may_unmute: true })).toBeUndefined();
  expect(denialOf('unmute', settings, host)).toBeUndefined();
  expect(denialOf('camera', settings, attendee)).toBeUndefined();
});

it('lets an attendee turn on a forbidden camera only at the request of a host', () => {
  const settings = { ...OPEN_SETTINGS, denied: ['camera' as const] };
  expect(denialOf('camera', settings, attendee)).toBe("The host doesn't let attendees turn on their camera.");
  expect(denialOf('camera', settings, { ...attendee, may_use_camera: true })).toBeUndefined();
});
