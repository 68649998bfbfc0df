// A program written for release 0.5.0 (6396a8e9). Its arguments are a meeting's link and the host's token.
import assert from 'node:assert/strict';

import {
  Api,
  firstDeviceOf,
  isOnStage,
  isWebinar,
  Meeting,
  otherDeviceOf,
  type QueuePlace,
  type RenderedSlide,
  SLIDE_LIMITS,
  Slides,
  TenantStreams,
} from '@plenary/client';

const [link, token] = process.argv.slice(2);
const { origin } = new URL(link);

/** Waits for the notification that makes the condition true. */
function until(meeting: Meeting, event: 'participants' | 'settings', condition: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => void (condition() && resolve());
    meeting.on(event, check);
    check();
  });
}

const host = new Meeting(link, { token, rosterLimit: 50, rejoins: true });
await host.join({ name: 'Ada', busyTimeoutMs: 10_000 });
const place: QueuePlace | undefined = host.queue;
assert.equal(place, undefined);
assert.ok(!host.isRosterPartial);
await host.hostControls.setLimit(500);
await host.hostControls.setPermissions({ see_attendees: false, camera: false, unmute: false });
await until(host, 'settings', () => isWebinar(host.settings));

const phone = new Meeting(link, { token });
await phone.join({ name: 'Ada', secondDevice: true });
assert.equal(firstDeviceOf(phone.me), host.participantId);
await until(host, 'participants', () => otherDeviceOf(host.me) === phone.participantId);
await phone.leave();

const attendee = new Meeting(link);
await attendee.join({ name: 'Bob' });
const isAttendeeOnStage = (): boolean => attendee.me !== undefined && isOnStage(attendee.me);
await host.hostControls.inviteToStage(attendee.participantId ?? '');
await until(attendee, 'participants', () => attendee.me?.stage === 'invited');
assert.ok(!isAttendeeOnStage());
await attendee.joinStage();
await until(attendee, 'participants', isAttendeeOnStage);
await attendee.leaveStage();
await until(attendee, 'participants', () => !isAttendeeOnStage());

const pixel = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==';
const image = new Blob([Uint8Array.from(Buffer.from(pixel, 'base64'))], { type: 'image/png' });
const slide: RenderedSlide = { width: SLIDE_LIMITS.side, height: 900, text: 'Welcome', small: image, large: image };
const slides = new Slides(host);
const deck = await slides.create('Talk');
for (const page of [1, 2, 3]) await slides.add(deck, page, 3, slide);
await slides.show(deck);
await slides.turn(deck, 3);

// Attendees get only the pages that were shown.
const shown = new Slides(attendee);
assert.equal((await slides.pages(deck)).length, 3);
assert.equal((await shown.pages(deck)).length, 2);
assert.equal((await shown.image(deck, 3)).size, image.size);
await assert.rejects(shown.image(deck, 2), { status: 404 });

// The host is a guest user, and no administrator.
await assert.rejects(new TenantStreams(new Api(`${origin}/`, { userToken: token })).list(), { status: 403 });
process.exit();
