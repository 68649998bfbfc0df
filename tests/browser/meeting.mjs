// One meeting in which five people on three nodes use everything: the waiting room, the chat, host controls, hands, reactions, polls,
// a quiz, questions and layouts. Ada is the host; Bob has a phone, and becomes co-host.
//
//     PICTURES=FOLDER tests/browser/run meeting.mjs      also stores pictures of all panels, menus and dialogs, to be looked at
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';

import { endMeeting, eventually, hasShown, join, signedIn, visit } from './lib/browser.mjs';
import { drawnScreen, smallCamera } from './lib/devices.mjs';
import {
  act, address, ask, cardAction, chatField, choose, CHORDS, closePanel, isInCall, knock, namesIn, openActions, openPanel, personRow, pollIn, pressShortcut, questionIn, say, showsMessages, startPoll, vote,
} from './lib/panels.mjs';
import { picture, scaleFor } from './lib/pictures.mjs';
import { post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { chooseLayout, showsLarge, showsOnly } from './lib/tiles.mjs';

const DESKTOP = { viewport: { width: 1280, height: 800 }, scale: scaleFor(1), devices: false };
const PHONE = { viewport: { width: 390, height: 844 }, scale: scaleFor(2), devices: false, isPhone: true };

const shared = useCluster(3);

/** Presses Escape, which closes menus and questions. */
const escape = { close: (page) => page.keyboard.press('Escape') };
const tab = (name) => async (page) => {
  await openPanel(page, 'activities');
  await page.getByTestId(`tab-${name}`).click();
};
const panel = (name) => ({ open: (page) => openPanel(page, name) });

/** Downloads a file with these buttons, and returns its text. */
async function download(page, ...buttons) {
  for (const button of buttons.slice(0, -1)) await page.getByTestId(button).click();
  const [file] = await Promise.all([page.waitForEvent('download'), page.getByTestId(buttons.at(-1)).click()]);
  return readFile(await file.path(), 'utf8');
}

/** Starts a meeting with a waiting room. Returns the pages of four people who are in it, and how to open one for Eve. */
async function waitingRoom() {
  const { browser, cluster } = shared;
  const [{ origin }] = cluster.nodes;
  const [{ token }, { token: eves }] = await Promise.all(['Ada', 'Eve'].map((name) => post(origin, '/api/auth/guest', { name })));
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Team meeting', meeting_type: 'instant', guests_allowed: true, waiting_room_enabled: true }, token);
  const [one, two, three] = cluster.nodes.map((node) => `${node.origin}/m/${id}`);
  const ada = await join(await visit(browser, one, { ...DESKTOP, prepare: signedIn(token) }), 'Ada');
  // Cleo is the only one with camera, microphone and screen: each of them takes much CPU time.
  const withDevices = async (page) => {
    await smallCamera(page);
    await drawnScreen(page);
  };
  const cleo = await visit(browser, three, { ...DESKTOP, devices: true, prepare: withDevices });
  await knock(cleo, 'Cleo');
  await ada.getByTestId('knocking').getByText('Cleo (Guest) wants to join').waitFor();
  await ada.getByTestId('admit').click();
  await isInCall(cleo, 'Cleo');

  const [bob, dan] = await Promise.all([visit(browser, two, PHONE), visit(browser, two, DESKTOP)]);
  await picture('before-joining', { desktop: dan, phone: bob });
  await knock(bob, 'Bob');
  await knock(dan, 'Dan');
  await openPanel(ada, 'people');
  await ada.getByTestId('write-to-waiting').fill('We begin in a minute');
  await ada.keyboard.press('Enter');
  for (const page of [bob, dan]) await page.getByTestId('waiting-message').getByText('We begin in a minute').waitFor();
  await picture('waiting', { desktop: dan, phone: bob });
  await ada.getByRole('button', { name: 'Deny Dan' }).click();
  await dan.getByRole('alert').getByText("The host didn't let you in").waitFor();
  await knock(dan, 'Dan');
  await ada.getByTestId('waiting-room').getByText('Waiting to join (2)').waitFor();
  await ada.getByTestId('admit-all').click();
  await Promise.all([isInCall(bob, 'Bob'), isInCall(dan, 'Dan')]);
  await choose(ada, 'Bob', 'make-co_host');
  await hasShown(bob, 'notices', "You're now a co-host");
  const openForEve = () => visit(browser, three, { ...DESKTOP, prepare: signedIn(eves) });
  return { ada, bob, cleo, dan, openForEve };
}

/** Eve comes when the others have already written. Returns her page. */
async function chat({ ada, bob, cleo, dan, openForEve }) {
  const hosts = { desktop: ada, phone: bob };
  const first = 'Good morning! The agenda: https://example.org/agenda ';
  await openPanel(ada, 'chat');
  await chatField(ada).fill(first);
  await ada.getByTestId('emoji').click();
  await ada.getByTestId('emojis').getByRole('button', { name: '👋' }).click();
  await ada.getByTestId('send').click();
  const greeting = `${first}👋`;
  await showsMessages(ada, 'Ada', [greeting]);
  assert.equal(await ada.getByRole('link', { name: 'https://example.org/agenda' }).getAttribute('target'), '_blank');

  // Cleo has the panel closed: a notice, a number, and a mark where she has to begin.
  await hasShown(cleo, 'notices', 'Good morning!');
  await cleo.getByRole('button', { name: 'Chat (1 new)' }).click();
  await cleo.getByTestId('new-messages').waitFor();
  await chatField(cleo).pressSequentially('I');
  await ada.getByTestId('typing').getByText('Cleo (Guest) is typing').waitFor();
  await say(cleo, 'I have a question');
  await openPanel(bob, 'chat');
  await act(bob, 'I have a question', 'Reply');
  await chatField(bob).pressSequentially('@Cle');
  await picture('chat-mentions', { phone: bob });
  await bob.getByTestId('mentions').getByText('Cleo').click();
  await eventually('the name is complete', bob, () => document.querySelector('[data-testid=chat-field]').value === '@Cleo ');
  await bob.keyboard.type('go ahead');
  await bob.keyboard.press('Enter');
  await cleo.locator('.mention', { hasText: '@Cleo go ahead' }).waitFor();
  await cleo.getByTestId('quote').getByText('I have a question').waitFor();

  await act(cleo, 'Good morning', 'Celebrate');
  await ada.getByRole('button', { name: '🎉 1' }).waitFor();
  await act(cleo, 'I have a question', 'Edit');
  await say(cleo, 'I have two questions');
  await showsMessages(ada, 'Ada', [greeting, 'I have two questions', '@Cleo go ahead']);
  await ada.getByTestId('message').filter({ hasText: '(edited)' }).waitFor();
  await picture('chat', hosts, panel('chat'));
  await picture('chat-emojis', hosts, { open: (page) => page.getByTestId('emoji').click(), close: (page) => page.getByTestId('emoji').click() });
  await picture('chat-actions', hosts, { open: (page) => openActions(page, 'Good morning'), ...escape });
  await picture('chat-recipients', hosts, { open: (page) => page.getByTestId('recipient').click(), ...escape });
  await picture('chat-save', hosts, { open: (page) => page.getByTestId('panel-menu').click(), ...escape });
  await act(ada, 'go ahead', 'Delete');
  await ada.getByTestId('confirm-delete').click();
  const deleted = 'Message deleted by a host';
  await showsMessages(bob, 'Bob', [greeting, 'I have two questions', deleted]);

  await address(ada, 'Dan');
  await say(ada, 'Can you take the notes?');
  await openPanel(dan, 'chat');
  await showsMessages(dan, 'Dan', [greeting, 'I have two questions', deleted, 'Can you take the notes?']);
  await dan.getByText('Private message to you').waitFor();

  const eve = await openForEve();
  await knock(eve, 'Eve');
  await ada.getByTestId('admit').click();
  await isInCall(eve, 'Eve');
  await openPanel(eve, 'chat');
  await showsMessages(eve, 'Eve, who came late,', [greeting, 'I have two questions', deleted]);
  assert.match(await download(ada, 'panel-menu', 'action-save-text'), /\(Guest\) Ada to \(Guest\) Dan, privately: Can you take the notes\?/u);
  return eve;
}

async function hostControls({ ada, bob, cleo }) {
  const hosts = { desktop: ada, phone: bob };
  await openPanel(ada, 'people');
  await ada.getByTestId('search-people').fill('CLÉO');
  await eventually('Ada finds Cleo alone', ada, () => [...document.querySelectorAll('[data-testid=people-list] [data-testid=person-name]')].map(({ textContent }) => textContent).join() === 'Cleo');
  await ada.getByTestId('search-people').fill('');
  await choose(ada, 'Cleo', 'stop-microphone');
  await cleo.getByTestId('asked').getByText('The host muted you').waitFor();
  await choose(ada, 'Cleo', 'ask-microphone');
  await cleo.getByTestId('asked').getByText('The host is asking you to unmute').waitFor();
  await picture('asked', { desktop: cleo });
  await cleo.getByTestId('unmute').click();
  await cleo.getByTestId('mic-status').filter({ hasText: "You're unmuted" }).waitFor({ state: 'attached' });
  await choose(ada, 'Cleo', 'stop-camera');
  await cleo.getByTestId('asked').getByText('The host turned off your camera').waitFor();
  await cleo.getByTestId('dismiss').click();

  await openPanel(bob, 'people');
  await picture('menu-of-a-person', hosts, { open: (page) => personRow(page, 'Dan').getByTestId('menu').click(), ...escape });
  for (const action of ['rename', 'remove', 'block']) await picture(`question-${action}`, hosts, { open: (page) => choose(page, 'Dan', action), ...escape });
  await choose(ada, 'Dan', 'rename');
  await ada.getByTestId('answer').fill('Daniel');
  await ada.getByTestId('confirm').click();
  await cleo.getByTestId('label').getByText('Daniel').waitFor();
}

async function hands({ ada, bob, cleo, dan, eve }) {
  const hosts = { desktop: ada, phone: bob };
  await pressShortcut(dan, CHORDS.hand);
  await ada.getByTestId('hands').getByText('Daniel').waitFor();
  await cleo.getByTestId('hand').click();
  await ada.getByTestId('hands').getByText('Cleo').waitFor();
  assert.deepEqual(await namesIn(ada, 'hands'), ['Daniel', 'Cleo']);
  await picture('people', hosts, panel('people'));
  await picture('host-controls', hosts, { ...panel('host'), close: panel('people').open });
  await ada.getByTestId('lower-all').click();
  await eventually('no hand is raised', dan, () => document.querySelector('[data-testid=hand-badge]') === null);

  await picture('choose-reaction', { desktop: ada }, { open: (page) => page.getByTestId('react').click(), ...escape });
  await eve.getByTestId('react').click();
  await eve.getByRole('button', { name: 'Clap' }).click();
  await Promise.all([ada, bob, cleo, dan, eve].map((page) => hasShown(page, 'reactions', '👏')));
  await picture('reactions', hosts);
}

async function polls({ ada, bob, cleo, dan, eve }) {
  const hosts = { desktop: ada, phone: bob };
  const sees = (page, question, words) => pollIn(page, question).getByTestId('voters').getByText(words).waitFor();
  const [where, days, first, capital] = ['Where do we meet next time?', 'Which days suit you?', 'What comes first?', 'What is the capital of France?'];

  // Hosts see who voted, and everybody sees the votes at once.
  await openPanel(ada, 'activities');
  await startPoll(ada, { question: where, options: ['Here', 'Online'] });
  await hasShown(bob, 'notices', where);
  await vote(bob, where, 'Here');
  await openPanel(cleo, 'activities');
  await sees(cleo, where, '1 person voted');
  await vote(cleo, where, 'Online');
  await sees(ada, where, '2 people voted');
  await pollIn(cleo, where).getByTestId('change-vote').click();
  await vote(cleo, where, 'Here');
  await pollIn(ada, where).getByTestId('result').getByText('2 votes, 100%').waitFor();
  await cardAction(pollIn(ada, where), 'who-voted');
  await pollIn(ada, where).getByTestId('votes').getByText('Cleo (Guest): Here').waitFor();
  await pollIn(ada, where).getByTestId('close-poll').click();

  // Nobody sees who voted for what, not even from the votes of one or two people. Hosts see the votes first, and then share them.
  await startPoll(ada, { question: days, kind: 'multiple', options: ['Monday', 'Tuesday', 'Friday'], results: 'hosts', anonymous: true });
  await vote(dan, days, 'Monday', 'Friday');
  await pollIn(dan, days).getByTestId('counted').getByText('when the host shares them').waitFor();
  await pollIn(ada, days).getByTestId('withheld').waitFor();
  for (const page of [cleo, eve]) await vote(page, days, 'Monday');
  await pollIn(ada, days).getByTestId('result').getByText('3 votes, 100%').waitFor();
  await pollIn(ada, days).getByTestId('poll-menu').click();
  await ada.getByTestId('action-share-results').waitFor();
  assert.equal(await ada.getByTestId('action-who-voted').count(), 0, 'the poll is anonymous');
  await ada.keyboard.press('Escape');
  await picture('polls', hosts, panel('activities'));
  await cardAction(pollIn(ada, days), 'share-results');
  await sees(dan, days, '3 people voted');

  await startPoll(ada, { question: first, kind: 'ranking', options: ['Budget', 'Plans', 'Lunch'], results: 'everyone_afterwards' });
  await openPanel(eve, 'activities');
  await picture('ranking', { desktop: eve });
  const up = pollIn(eve, first).getByRole('button', { name: 'Move Lunch up' });
  await up.click();
  await up.click();
  await pollIn(eve, first).getByTestId('submit-vote').click();
  await pollIn(eve, first).getByTestId('counted').getByText('when the poll closes').waitFor();
  await pollIn(ada, first).getByTestId('close-poll').click();
  await pollIn(eve, first).getByTestId('results').locator('li').first().filter({ hasText: /Lunch.*Average rank 1/su }).waitFor();

  await startPoll(ada, { question: capital, options: ['Lyon', 'Paris'], correct: 'Paris', results: 'everyone_afterwards' });
  await vote(bob, capital, 'Paris');
  await vote(dan, capital, 'Lyon');
  await sees(ada, capital, '2 people voted');
  await pollIn(ada, capital).getByTestId('close-poll').click();
  await sees(dan, capital, '2 people voted · 1 correct');
  await picture('quiz', { desktop: dan, phone: bob });
  await picture('new-poll', hosts, { open: (page) => page.getByTestId('new-poll').click(), close: (page) => page.getByTestId('poll-form').getByRole('button', { name: 'Cancel' }).click() });
  assert.match(await download(ada, 'panel-menu', 'action-download-polls'), /Which days suit you\?/u);
}

async function questions({ ada, bob, cleo, dan }) {
  const hosts = { desktop: ada, phone: bob };
  const [slides, lunch] = ['Will there be slides?', 'What is for lunch?'];
  await ask(dan, slides, { anonymous: true });
  await ask(cleo, lunch);
  for (const page of [ada, bob]) await tab('questions')(page);
  await questionIn(ada, slides).getByText('Anonymous').waitFor();
  await questionIn(bob, slides).getByTestId('upvote').click();
  await questionIn(ada, slides).getByTestId('upvote').getByText('1').waitFor();
  await questionIn(dan, lunch).waitFor();
  await cardAction(questionIn(ada, lunch), 'dismiss-question');
  await questionIn(dan, lunch).waitFor({ state: 'detached' });
  await questionIn(ada, slides).getByTestId('write-answer').click();
  await ada.getByTestId('answer-text').fill('Yes, tomorrow.');
  await picture('answer', { desktop: ada });
  await ada.getByTestId('send-answer').click();
  await questionIn(dan, slides).getByTestId('answer').getByText('Yes, tomorrow.').waitFor();
  await picture('questions', hosts);
}

async function layouts({ ada, bob, cleo, dan, eve }) {
  const hosts = { desktop: ada, phone: bob };
  for (const page of [ada, bob, cleo, dan, eve]) await closePanel(page);
  // Nobody else has a microphone, and Cleo was the first to join.
  await chooseLayout(ada, 'speaker');
  await showsLarge(ada, 'Ada', ['Cleo']);
  await picture('speaker', { desktop: ada });
  await pressShortcut(cleo, CHORDS.screen);
  await cleo.getByTestId('sharing').waitFor();
  await chooseLayout(ada, 'side');
  await showsOnly(ada, 'Ada', ["Cleo's screen", 'Cleo', 'You']);
  await picture('screen-and-speaker', { desktop: ada });
  await chooseLayout(ada, 'grid');
  await showsLarge(ada, 'Ada', []);
  await chooseLayout(ada, 'auto');
  await showsLarge(ada, 'Ada', ["Cleo's screen"]);
  await picture('screen', hosts);
  await openPanel(ada, 'people');
  await choose(ada, 'Cleo', 'stop-screen');
  await cleo.getByTestId('asked').getByText('The host stopped your screen sharing').waitFor();
  await cleo.getByTestId('dismiss').click();
  await showsLarge(ada, 'Ada', []);

  await choose(ada, 'Daniel', 'pin');
  await showsLarge(ada, 'Ada', ['Daniel']);
  await showsLarge(cleo, 'Cleo', []);
  await pressShortcut(ada, 'w');
  await ada.getByTestId('unpin-all').click();
  await showsLarge(ada, 'Ada', []);
  await choose(ada, 'Eve', 'spotlight');
  await Promise.all([showsLarge(ada, 'Ada', ['Eve']), showsLarge(bob, 'Bob', ['Eve']), showsLarge(cleo, 'Cleo', ['Eve']), hasShown(eve, 'notices', "You're in the spotlight")]);
  await closePanel(ada);
  await picture('spotlight', hosts);

  await pressShortcut(ada, '?');
  await ada.getByTestId('shortcuts-dialog').getByText('Hold to talk').waitFor();
  await ada.keyboard.press('Escape');
  await ada.getByTestId('shortcuts-dialog').waitFor({ state: 'detached' });
  await picture('shortcuts', hosts, { open: (page) => pressShortcut(page, '?'), ...escape });
  await picture('choose-layout', hosts, { open: (page) => pressShortcut(page, 'w'), ...escape });
  await picture('more', hosts, { open: (page) => page.getByTestId('more').click(), ...escape });
  const openDevices = async (page) => {
    await page.getByTestId('more').click();
    await page.getByTestId('devices').click();
  };
  await picture('devices', hosts, { open: openDevices, ...escape });
}

/** Locks or unlocks the meeting, and waits until another host sees that. */
async function setLock(host, other, locked) {
  for (const page of [host, other]) await openPanel(page, 'host');
  await host.getByTestId('lock').click();
  await eventually(`the lock is ${locked ? 'on' : 'off'}`, other, (expected) => document.querySelector('[data-testid=lock]')?.checked === expected, locked);
  for (const page of [host, other]) await openPanel(page, 'people');
}

/** Dan is removed and finds the meeting locked. Eve is blocked until Ada lets her in again. */
async function lockAndBlock({ ada, bob, dan, eve }) {
  const hosts = { desktop: ada, phone: bob };
  await setLock(ada, bob, true);
  await choose(ada, 'Daniel', 'remove');
  await ada.getByTestId('confirm').click();
  await dan.getByText('The host removed you from the meeting').waitFor();
  await picture('removed', { desktop: dan });
  await dan.getByTestId('rejoin').click();
  await dan.getByTestId('join').click();
  await dan.getByTestId('error').getByText('This meeting is locked').waitFor();
  await setLock(ada, bob, false);

  await choose(ada, 'Eve', 'block');
  await ada.getByTestId('confirm').click();
  await eve.getByText('The host removed you from the meeting').waitFor();
  await eve.reload();
  await eve.getByText("You can't join this meeting").waitFor();
  await ada.getByTestId('blocked').locator('summary').click();
  await picture('blocked', { desktop: ada });
  await ada.getByRole('button', { name: 'Unblock Eve' }).click();
  await ada.getByTestId('blocked').waitFor({ state: 'detached' });
  await eve.reload();
  await Promise.all([knock(dan, 'Dan'), knock(eve, 'Eve')]);
  await ada.getByTestId('waiting-room').getByText('Waiting to join (2)').waitFor();
  await picture('people-waiting', hosts, panel('people'));
  await closePanel(bob);
  await closePanel(ada);
  await ada.getByTestId('knocking').waitFor();
  await picture('knocking', hosts);
  await bob.getByTestId('admit').click();
  await Promise.all([isInCall(dan, 'Dan'), isInCall(eve, 'Eve')]);
}

test('five people use everything in one meeting', async (t) => {
  let began = performance.now();
  const took = (part) => {
    const now = performance.now();
    t.diagnostic(`${part}: ${((now - began) / 1000).toFixed(1)} s`);
    began = now;
  };
  const { openForEve, ...people } = await waitingRoom();
  took('waiting room');
  people.eve = await chat({ ...people, openForEve });
  took('chat');
  for (const part of [hostControls, hands, polls, questions, layouts, lockAndBlock]) {
    await part(people);
    took(part.name);
  }
  const pages = Object.values(people);
  const [ada, ...others] = pages;
  await endMeeting(ada);
  await ada.getByRole('heading', { name: 'You ended the meeting' }).waitFor();
  await Promise.all(others.map((page) => page.getByText('The meeting has ended.').waitFor()));
  assert.deepEqual(pages.flatMap(({ faults }) => faults), []);
  await Promise.all(pages.map((page) => page.context().close()));
});
