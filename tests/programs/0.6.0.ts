// A program written for release 0.6.0 (d3d98fbf). Its arguments are a meeting's link and the host's token.
import assert from 'node:assert/strict';

import { Breakouts, mayEditNotes, Meeting, type PlannedGroup, RealTimeText, Slides, type TypedLine } from '@plenary/client';

const [link, token] = process.argv.slice(2);

const host = new Meeting(link, { token });
await host.join({ name: 'Ada' });
const attendee = new Meeting(link);
await attendee.join({ name: 'Bob' });

const [reader, typist] = [new RealTimeText(host), new RealTimeText(attendee)];
const finished = new Promise<TypedLine>((resolve) => reader.on('finished', resolve));
assert.ok(typist.canType);
typist.type('Good morning');
await typist.finish();
const { name, text } = await finished;
assert.deepEqual([name, text], ['Bob', 'Good morning']);

assert.ok(mayEditNotes(attendee.settings, attendee.me));
const changed = new Promise((resolve) => attendee.on('settings', resolve));
await host.hostControls.setPermissions({ edit_notes: false });
await changed;
assert.ok(!mayEditNotes(attendee.settings, attendee.me));
assert.deepEqual(await attendee.notes.list(), []);

const slides = new Slides(host);
assert.deepEqual(await slides.pagesWithDrawings(await slides.create('Talk')), []);
const groups: PlannedGroup[] = await new Breakouts(host).planned();
assert.deepEqual(groups, []);
process.exit();
