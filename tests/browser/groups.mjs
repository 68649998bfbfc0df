// A platform's class under the School preset: groups work on the teacher's slide, and one drawing is shown to all. It runs in Chromium,
// where the pages are also inspected, and in Firefox.
import assert from 'node:assert/strict';

import bbb from 'bigbluebutton-js';

import { eventually, newPage } from './lib/browser.mjs';
import { smallCamera } from './lib/devices.mjs';
import { isInCall } from './lib/panels.mjs';
import { dropFile, pdfFile } from './lib/pdf.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { has, hasMicrophone, HOST, idOf, isGone, personAction, setMicrophone, showPanel, showsSlide, showsStrokes, story, turn } from './lib/stories.mjs';
import { drag, shows } from './lib/whiteboards.mjs';

/** Returns a function with which the platform lets someone into its class. */
async function connectPlatform(site) {
  const { host: admin, browser } = site;
  for (const button of ['suggest-school', 'save-policy', 'confirm-policy']) await click(admin, button);
  await says(admin, 'policy-status', 'Saved.');
  for (const button of ['admin-integrations', 'add-bigbluebutton']) await click(admin, button);
  await byId(admin, 'bigbluebutton-name').fill('Moodle');
  await byId(admin, 'bigbluebutton-application').fill('moodle');
  await byId(admin, 'bigbluebutton-product').selectOption('Moodle');
  await click(admin, 'save-bigbluebutton');
  await says(admin, 'bigbluebutton-keys', 'moodle');
  const access = await admin.evaluate(() => [document.querySelector('[data-testid=bigbluebutton-url]').textContent, document.querySelector('[data-testid=secret]').value]);
  const { administration } = bbb.api(...access);
  await bbb.http(administration.create('Optics', 'optics', { moderatorPW: 'teach', attendeePW: 'learn' }));
  return async (name) => {
    const page = await newPage(browser, { reducedMotion: 'reduce' });
    site.pages.push(page);
    await smallCamera(page);
    await page.goto(administration.join(name, 'optics', name === HOST ? 'teach' : 'learn', { userID: name }));
    await click(page, 'join');
    await isInCall(page, name);
    return page;
  };
}

/** The status of a request with the room token of a page. */
const statusFor = (page, path) =>
  page.evaluate(async (path) => {
    const meeting = /meeting_\w+/u.exec(location.href)[0];
    const { token } = JSON.parse(sessionStorage.getItem(`plenary.link.${meeting}`));
    return (await fetch(`/api/meeting/${meeting}/${path}`, { headers: { authorization: `Bearer ${token}` } })).status;
  }, path);

async function openRooms({ look }, teacher) {
  await showPanel(teacher, 'breakouts');
  await byId(teacher, 'room-count').fill('2');
  await click(teacher, 'create-rooms');
  await eventually('each room has a student', teacher, () => [...document.querySelectorAll('[data-room]:not([data-room=""])')].filter((room) => room.querySelector('li')).length === 2);
  await click(teacher, 'open-rooms');
  await look(teacher, 'groups-board');
}

/** Returns the id of the group's worksheet. */
async function solve(student) {
  await says(student, 'slides-tile', 'Room');
  await says(student, 'slide-text', 'Page 2');
  await click(student, 'draw-on-slide');
  await byId(student, 'drawing-tools').waitFor();
  await shows(student, 'the student', 0);
  await drag(student, byId(student, 'slide'), [0.5, 0.5]);
  await showsStrokes(student, true);
  return student.evaluate(() => Object.keys(window.plenary.debug().whiteboards)[0]);
}

async function callOn({ look }, teacher, student) {
  await setMicrophone(student, false);
  await showPanel(teacher, 'host');
  await click(teacher, 'permit-unmute');
  await click(student, 'hand');
  await showPanel(teacher, 'people');
  await click(teacher, 'give-floor');
  await says(teacher, 'raised-hands', 'Allowed to talk');
  await look(teacher, 'groups-floor');
  await click(student, 'unmute');
  await hasMicrophone(student, true);
  await click(student, 'mic');
  await personAction(teacher, await idOf(student), 'take-floor');
  await byId(student, 'mic', '[aria-disabled=true]').waitFor();
}

story('groups solve the task on the slide', async (site) => {
  const enter = await connectPlatform(site);
  const [teacher, ada, bob] = [await enter(HOST), await enter('Ada Berg'), await enter('Bob Sato')];
  await dropFile(teacher, pdfFile(2));
  await click(teacher, 'present-dropped');
  await byId(teacher, 'slide-next', ':not([aria-disabled=true])').waitFor();
  await turn(teacher, 'PageDown');
  await showsSlide(ada, 2);
  assert.equal(await has(ada, '[data-testid=draw-on-slide]'), false);

  await openRooms(site, teacher);
  const sheet = await solve(ada);
  await site.look(ada, 'groups-worksheet');
  await says(bob, 'slides-tile', 'Room');
  await says(bob, 'slide-text', 'Page 2');
  assert.equal(await has(bob, '[data-testid=draw-on-slide]'), true);
  await click(bob, 'draw-on-slide');
  await shows(bob, 'the other group', 0);
  await showsStrokes(bob, false);
  assert.deepEqual([await statusFor(ada, `whiteboards/${sheet}`), await statusFor(bob, `whiteboards/${sheet}`)], [200, 404]);

  await click(teacher, 'close-rooms');
  await says(teacher, 'close-rooms', 'Close now');
  await click(teacher, 'close-rooms');
  await isGone(ada, 'draw-on-slide');
  await byId(teacher, 'show-result').waitFor();
  await site.look(teacher, 'groups-results');
  await teacher.evaluate((id) => document.querySelector(`[data-room]:has([data-participant="${id}"]) [data-testid=show-result]`).click(), await idOf(ada));
  await bob.bringToFront();
  await showsStrokes(bob, true);
  await site.look(bob, 'groups-shown');
  await callOn(site, teacher, ada);
});
