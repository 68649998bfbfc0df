// People who type in shared notes: in the editor of a page, or in Node.js with the client library and plain Yjs.
//
// Each types in a line of their own, which begins with their name. So the test knows what the line must be in the end.
import { setTimeout as sleep } from 'node:timers/promises';

import * as Y from 'yjs';

import { Meeting } from '../../../api/client/dist/plenary.js';
import { eventually } from './browser.mjs';
import { byId } from './steps.mjs';

const SENTENCE = 'the quick brown fox jumps over the lazy dog ';
/** Five keys a second is a good typist's speed. */
const KEY_MS = 200;

/** The lines that a page's editor shows. */
export const linesIn = (page) => page.evaluate(() => [...document.querySelectorAll('[data-testid=notes-editor] :is(p, li, h1, h2, h3)')].map(({ textContent }) => textContent));

export const isSaved = (page) => byId(page, 'notes-status', '[data-status=saved]').waitFor();

class Typist {
  /** By the length that the line had after a key: when the key was pressed. */
  pressedAt = new Map();
  #typing;

  constructor(name) {
    this.name = name;
    this.line = `${name}:`;
  }

  async pressKey() {
    const key = SENTENCE[this.pressedAt.size % SENTENCE.length];
    this.line += key;
    this.pressedAt.set(this.line.length, Date.now());
    await this.press(key);
  }

  /** Types until `stop`. `delay` is a share of the time between keys, so that not all press theirs together. */
  start(delay) {
    const typing = { isOn: true };
    typing.ended = (async () => {
      await sleep(delay * KEY_MS);
      while (typing.isOn) await Promise.all([this.pressKey(), sleep(KEY_MS)]);
    })();
    this.#typing = typing;
  }

  async stop() {
    if (this.#typing === undefined) return;
    this.#typing.isOn = false;
    await this.#typing.ended;
  }
}

export class PageTypist extends Typist {
  constructor(name, page) {
    super(name);
    this.page = page;
  }

  /** Puts the caret at the end of the own line, and records in `window.arrivals` when each line reaches each length. */
  async prepare() {
    await eventually(`${this.name} has a line`, this.page, (line) => document.querySelector('[data-testid=notes-editor]')?.textContent.includes(line), this.line);
    await this.page.evaluate((line) => {
      const editor = document.querySelector('[data-testid=notes-editor]');
      const own = [...editor.children].find(({ textContent }) => textContent === line);
      editor.focus();
      window.getSelection().collapse(own.firstChild, line.length);
      window.arrivals = {};
      new MutationObserver(() => {
        for (const { textContent } of editor.children) {
          const times = (window.arrivals[textContent.split(':')[0]] ??= []);
          while (times.length <= textContent.length) times.push(Date.now());
        }
      }).observe(editor, { subtree: true, childList: true, characterData: true });
    }, this.line);
  }

  press(key) {
    return this.page.keyboard.type(key);
  }

  lines() {
    return linesIn(this.page);
  }

  isSaved() {
    return this.page.evaluate(() => document.querySelector('[data-testid=notes-status]').dataset.status === 'saved');
  }

  /** The milliseconds from each key of another typist until this page had its character. */
  async delaysFrom({ name, pressedAt }) {
    const times = await this.page.evaluate((name) => window.arrivals[name], name);
    return [...pressedAt].map(([length, at]) => times[length] - at);
  }
}

/** With every fifth key, it also puts its `sign` into the first line, where it builds on what the others have typed. */
export class YjsTypist extends Typist {
  signs = 0;
  refusals = [];

  static async join(name, sign, url, token) {
    const meeting = new Meeting(url, { token, media: false });
    await meeting.join({ name });
    const notes = await meeting.notes.open(Y);
    const typist = Object.assign(new YjsTypist(name), { sign, token, meeting, notes });
    notes.on('refused', ({ error }) => typist.refusals.push(`${name}: ${error.code}`));
    return typist;
  }

  get text() {
    return this.notes.doc.getText('notes');
  }

  press(key) {
    const all = this.text.toString();
    this.text.insert(all.indexOf('\n', all.indexOf(`\n${this.name}:`) + 1), key, {});
    if (this.pressedAt.size % 5 !== 0) return;
    this.text.insert((this.pressedAt.size * this.sign.charCodeAt(0)) % (all.indexOf('\n') + 1), this.sign, {});
    this.signs++;
  }

  lines() {
    return this.text.toString().split('\n');
  }

  isSaved() {
    return this.notes.status === 'saved';
  }
}
