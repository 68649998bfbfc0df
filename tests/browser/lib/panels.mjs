// What people do in the panels of a call: the chat, the list of people, polls and questions.
import assert from 'node:assert/strict';

import { eventually } from './browser.mjs';

export const PANEL_KEYS = { people: 'p', chat: 'c', activities: 'a', captions: 't', host: 'k', breakouts: 'r' };

export const CHORDS = Object.fromEntries(Object.entries({ hand: 1, chat: 2, realTimeText: 5, screen: 6, away: 7 }).map(([name, digit]) => [name, `Control+Shift+Digit${digit}`]));

/** Presses a shortcut. A field with the focus would take a single key as text. */
export async function pressShortcut(page, key) {
  await page.evaluate(() => document.activeElement?.blur());
  // Firefox's driver knows no chords.
  const keys = key.split('+');
  for (const one of keys) await page.keyboard.down(one);
  for (const one of keys.toReversed()) await page.keyboard.up(one);
}

/** Waits until an element that matches a selector has the focus. */
export const hasFocus = (page, selector) => eventually(`${selector} has the focus`, page, (expected) => document.activeElement.matches(expected), selector);

/** Presses Tab until an element has the focus. */
export async function tabTo(page, selector) {
  await page.locator(selector).first().waitFor();
  for (let presses = 0; !(await page.evaluate((wanted) => document.activeElement.matches(wanted), selector)); presses++) {
    assert.ok(presses < 60, `Tab doesn't reach ${selector}`);
    await page.keyboard.press('Tab');
  }
}

/** Opens a panel, unless it is open. */
export async function openPanel(page, name) {
  const panel = page.getByTestId(`panel-${name}`);
  if (!(await panel.isVisible())) await pressShortcut(page, PANEL_KEYS[name]);
  // Some panels load their content on demand.
  await panel.locator('.content > *').first().waitFor({ state: 'attached' });
}

/** Chooses an entry of "More". Whether it is in a submenu depends on the role and on the width of the window. */
export async function chooseFromMore(page, name) {
  const menu = page.getByRole('menu');
  const has = async (entry) => (await menu.getByTestId(entry).count()) > 0;
  await page.getByTestId('more').click();
  await menu.waitFor();
  for (const submenu of ['more-tools', 'more-view', 'more-help']) {
    if ((await has(name)) || !(await has(submenu))) continue;
    await menu.getByTestId(submenu).click();
    await menu.getByTestId('more-back').waitFor();
    if (await has(name)) break;
    await menu.getByTestId('more-back').click();
    await menu.getByTestId(submenu).waitFor();
  }
  await menu.getByTestId(name).click();
}

/** Chooses an entry in the menu of the open panel. */
export async function panelAction(page, action) {
  await page.getByTestId('panel-menu').click();
  await page.getByTestId(`action-${action}`).click();
}

/** Chooses an entry in the menu of a poll or a question. */
export async function cardAction(card, action) {
  await card.locator('[aria-haspopup=menu]').click();
  await card.getByTestId(`action-${action}`).click();
}

/** Closes the panel, if one is open. */
export async function closePanel(page) {
  const button = page.getByTestId('close-panel');
  if (await button.isVisible()) await button.click();
}

export const chatField = (page) => page.getByTestId('chat-field');

/** Sends a message; the chat is open. */
export async function say(page, message) {
  await chatField(page).fill(message);
  await page.keyboard.press('Enter');
}

/** Chooses who receives the next messages: a name, or `Everyone`. */
export async function address(page, name) {
  await page.getByTestId('recipient').click();
  await page.getByTestId('recipients').getByRole('option', { name }).click();
}

/** Opens the actions of the message with this text. Returns the message. */
export async function openActions(page, message) {
  const one = page.getByTestId('message').filter({ hasText: message }).first();
  await one.hover();
  await one.getByTestId('message-more').click();
  return one;
}

/** Does something about the message with this text: the name of a button, such as `Reply`. */
export async function act(page, message, action) {
  const one = await openActions(page, message);
  await one.getByRole('button', { name: action, exact: true }).click();
}

/** Waits until a page shows exactly these messages. */
export const showsMessages = (page, who, expected) =>
  eventually(`${who} sees ${expected.join(' | ')}`, page, (expected) => {
    const texts = [...document.querySelectorAll('[data-testid=message]')].map((message) => message.querySelector('.text p, .deleted')?.textContent);
    return JSON.stringify(texts) === JSON.stringify(expected);
  }, expected);

/** The row of somebody in the list of people. With a raised hand, it is the one in the queue above, which has the same menu. */
export const personRow = (page, name) => page.getByTestId('panel-people').locator('.person', { hasText: name }).first();

/** Chooses an entry in the menu of somebody in the list of people, which is open. */
export async function choose(page, name, action) {
  await personRow(page, name).getByTestId('menu').click();
  await page.getByTestId(`action-${action}`).click();
}

/** The names in `hands` or `people-list`. */
export const namesIn = (page, list) => page.getByTestId(list).getByTestId('person-name').allTextContents();

/** Completes the pre-join screen of somebody whom Ada has to let in. */
export async function knock(page, name) {
  await page.getByTestId('name').fill(name);
  await page.getByTestId('join').click();
  await page.getByTestId('waiting').getByText('Waiting for Ada').waitFor();
}

export const isInCall = (page, name) => eventually(`${name} is in the call`, page, () => window.plenary?.debug().state === 'live');

/** The poll with this question; the polls are open. */
export const pollIn = (page, question) => page.getByTestId('poll').filter({ hasText: question });

/**
 * Starts a poll. `kind` and `results` are the values in the form; with a `correct` option, it is a quiz.
 */
export async function startPoll(page, { question, options, kind = 'single', results = 'everyone', correct = undefined, anonymous = false }) {
  await page.getByTestId('new-poll').click();
  await page.getByTestId('poll-question').fill(question);
  await page.getByTestId('poll-kind').selectOption(kind);
  for (const [index, option] of options.entries()) {
    if (index >= 2) await page.getByTestId('add-option').click();
    await page.getByTestId('poll-option').nth(index).fill(option);
  }
  if (correct !== undefined) {
    await page.getByTestId('poll-quiz').check();
    await page.getByTestId('correct').nth(options.indexOf(correct)).check();
  }
  await page.getByTestId('poll-anonymous').setChecked(anonymous);
  await page.getByTestId('poll-results-for').selectOption(results);
  await page.getByTestId('save-poll').click();
  await pollIn(page, question).waitFor();
}

/** Votes for these options, which are not chosen yet. */
export async function vote(page, question, ...options) {
  await openPanel(page, 'activities');
  const poll = pollIn(page, question);
  await poll.locator('[data-testid=vote], [data-testid=close-poll]').waitFor();
  // Hosts have the ballot in the menu.
  if (await poll.getByTestId('close-poll').isVisible()) await cardAction(poll, 'cast-vote');
  for (const option of options) await poll.getByLabel(option, { exact: true }).click();
  await poll.getByTestId('submit-vote').click();
}

/** The question to the hosts with this text; the questions are open. */
export const questionIn = (page, text) => page.getByTestId('question').filter({ hasText: text });

/** Asks the hosts something. */
export async function ask(page, text, { anonymous = false } = {}) {
  await openPanel(page, 'activities');
  await page.getByTestId('tab-questions').click();
  await page.getByTestId('question-text').fill(text);
  await page.getByTestId('question-anonymous').setChecked(anonymous);
  await page.getByTestId('ask').click();
  await questionIn(page, text).waitFor();
}
