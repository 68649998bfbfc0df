// A webinar in public, through the interface alone, on three nodes with a real mail server: a stranger registers, waits while the panel
// rehearses, and asks a question. It runs in Chromium, where the pages are also inspected, and in Firefox.
import assert from 'node:assert/strict';

import { endMeeting, eventually, moves, receivesMedia, reload } from './lib/browser.mjs';
import { isInCall } from './lib/panels.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { addSlides, has, isGone, joinAsHost, present, schedule, showPanel, showsSlide, story, tapped, turn } from './lib/stories.mjs';

const [PANELLIST, ZOE, BEN] = ['pat@lab.example', 'zoe@public.example', 'ben@public.example'];
/** Everything that is said backstage has this word. */
const SECRET = 'rehearsal';

/** In the page: `window.received` has all that the nodes have sent to it. */
function keepReceived() {
  window.received = [];
  window.WebSocket = class extends window.WebSocket {
    constructor(...args) {
      super(...args);
      this.addEventListener('message', ({ data }) => window.received.push(data));
    }
  };
  const { fetch } = window;
  window.fetch = async (...args) => {
    const response = await fetch(...args);
    response.clone().text().then((text) => window.received.push(text), () => undefined);
    return response;
  };
}

const hasReceived = (page, text) => page.evaluate((text) => window.received.some((one) => one.includes(text)), text);

/** Only the fragment is new, so the page reloads itself, and the drivers' `goto` would fail. */
const follow = (page, link) => page.evaluate((link) => void setTimeout(() => location.assign(link)), link);

async function plan(site) {
  const { host, look } = site;
  await schedule(site, 'webinar', async () => {
    await byId(host, 'schedule-description').fill('Why the sky is blue.');
    await byId(host, 'registration-mode').selectOption('approval');
    await byId(host, 'invitee-input').fill(PANELLIST);
    await byId(host, 'invitee-input').press('Enter');
    await click(host, 'panellist');
    await look(host, 'public-form');
  });
  await addSlides(site, 3);
}

/** Returns the page on which the address was confirmed. */
async function register({ open, mail, meeting, look }, name, address) {
  const page = await open(`/m/${meeting}`, (one) => one.addInitScript(keepReceived));
  await says(page, 'registration', 'Why the sky is blue.');
  await byId(page, 'registration-name').fill(name);
  await byId(page, 'registration-email').fill(address);
  await look(page, 'public-registration');
  await click(page, 'register');
  await byId(page, 'other-address').waitFor();
  await look(page, 'public-registration-sent');

  const link = await mail.link(address, /#confirm=/u);
  assert.ok(!JSON.stringify(mail.to(address)).includes(name), 'a stranger chooses no text of the first mail');
  assert.equal(address !== ZOE && (await hasReceived(page, ZOE)), false, 'the page of the registration names no other registrant');
  await follow(page, link);
  await byId(page, 'confirm-registration').waitFor();
  await page.reload();
  await click(page, 'confirm-registration');
  const waits = () => eventually('the registration waits', page, () => document.querySelector('h1')?.textContent.includes('Waiting for approval'));
  await waits();
  await page.reload();
  await waits();
  return page;
}

async function decide({ host, mail, look }) {
  await host.reload();
  await says(host, 'registrations', 'Waiting: 2');
  await look(host, 'public-registrations');
  await click(host, 'mark-declined', '[aria-label*=Ben]');
  await click(host, 'mark-approved', '[aria-label*=Zo]');
  await says(host, 'registrations', 'Registered: 1 · Waiting: 0');
  const link = await mail.link(ZOE, /#invitation=/u);
  assert.ok(mail.to(ZOE).at(-1).attachments.some(({ mimeType }) => mimeType === 'text/calendar'));
  return link;
}

async function write(page, message) {
  await showPanel(page, 'chat');
  await byId(page, 'chat-field').fill(message);
  await byId(page, 'chat-field').press('Enter');
}

async function rehearse(site, panellist, attendee) {
  const { host, look } = site;
  await Promise.all([receivesMedia(panellist, 'the panellist'), receivesMedia(host, 'the host')]);
  await write(panellist, `Just a ${SECRET}`);
  await showPanel(host, 'chat');
  await says(host, 'panel-chat', SECRET);
  await click(host, 'close-panel');
  await present(site);
  for (const [key, page] of [['End', 3], ['Home', 1]]) {
    await turn(host, key);
    await showsSlide(panellist, page);
  }
  assert.deepEqual([await has(panellist, '[data-testid=backstage]'), await has(panellist, '[data-testid=go-live]')], [true, false]);
  await look(host, 'public-backstage');
  await look(attendee, 'public-waiting');
  assert.equal(await has(attendee, '[data-testid=waiting]'), true);
  assert.equal(await hasReceived(attendee, '"type":"joined"'), false);
}

async function askAndAnswer({ host, look }, panellist, attendee) {
  for (const page of [host, panellist, attendee]) {
    await showPanel(page, 'activities');
    await click(page, 'tab-questions');
  }
  await byId(attendee, 'question-text').fill('Why are sunsets red?');
  await click(attendee, 'ask');
  await says(attendee, 'question', 'Waiting for review');
  await says(host, 'question', 'Zoë Müller');
  await look(host, 'public-review');
  assert.equal(await has(panellist, '[data-testid=question]'), false);
  await click(host, 'approve-question');
  await click(panellist, 'write-answer');
  await byId(panellist, 'answer-text').fill('The light takes a longer path.');
  await click(panellist, 'send-answer');
  await says(attendee, 'answer', 'a longer path');
}

async function loseNodeOf({ cluster }, page) {
  const { node } = await tapped(page);
  const ids = await Promise.all(cluster.nodes.map(({ number }) => cluster.id(number)));
  await moves(page, 'the attendee', () => cluster.kill(cluster.nodes[ids.indexOf(node)].number));
  await receivesMedia(page, 'the attendee, on another node,');
}

story('a public webinar', async (site) => {
  const { host, mail, open, look } = site;
  await plan(site);
  const zoe = await register(site, 'Zoë Müller', ZOE);
  const ben = await register(site, 'Ben Okafor', BEN);
  assert.equal(await hasReceived(ben, ZOE), false);
  const link = await decide(site);

  await joinAsHost(site);
  await follow(zoe, link);
  await click(zoe, 'join');
  await byId(zoe, 'waiting').waitFor();
  const pat = await open(await mail.link(PANELLIST, /#invitation=/u));
  await byId(pat, 'name').fill('Pat Lindqvist');
  await click(pat, 'join');
  await isInCall(pat, 'the panellist');
  await rehearse(site, pat, zoe);

  await click(host, 'go-live');
  await isGone(pat, 'backstage');
  await isInCall(zoe, 'the attendee');
  await Promise.all([receivesMedia(zoe, 'the attendee'), showsSlide(zoe, 1)]);
  await write(host, 'Welcome');
  await showPanel(zoe, 'chat');
  await says(zoe, 'panel-chat', 'Welcome');
  await askAndAnswer(site, pat, zoe);
  assert.deepEqual([await hasReceived(zoe, SECRET), await hasReceived(zoe, 'Page 3')], [false, false]);

  await loseNodeOf(site, zoe);
  await says(zoe, 'answer', 'a longer path');
  await reload(zoe, 'the attendee');
  await isInCall(host, 'the host');
  await host.bringToFront();
  await endMeeting(host);
  await host.goto(new URL(`/m/${site.meeting}/details`, link).href);
  await says(host, 'registrations', 'Attended: 1');
  await click(host, 'download-registrations');
  await eventually('the list is saved', host, (address) => window.downloads[0]?.includes(address), ZOE);
  await look(host, 'public-attended');
  assert.ok(mail.to(BEN).every(({ text }) => !text.includes('#invitation=')));
}, { sendsMail: true });
