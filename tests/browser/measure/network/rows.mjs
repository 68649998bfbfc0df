// The file of results, with one JSON line for each call.
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';

/** The label of direct calls. */
export const DIRECT = 'direct';
/** With a version after it, the label of calls through LiveKit's server. */
export const LIVEKIT = 'livekit';
/** Stands for Infinity, which JSON lacks. */
export const NEVER = 'never';

export const isLiveKit = (label) => label.split(' ')[0] === LIVEKIT;
export const isPlenary = (label) => label !== DIRECT && !isLiveKit(label);

/** A `cold` call counts, because a slow start is no fault of the measurement. */
export const isValid = ({ error, flags }) => error === undefined && flags.every((flag) => flag === 'cold');

const parse = (line) => JSON.parse(line, (_, value) => (value === NEVER ? Infinity : value));
const lastOfEach = (rows, key) => [...new Map(rows.map((row) => [key(row), row])).values()];

function stored(_, value) {
  if (value === Infinity) return NEVER;
  return typeof value === 'number' ? Number(value.toFixed(2)) : value;
}

export class Rows {
  #file;
  #rows;

  constructor(file) {
    this.#file = file;
    this.#rows = existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean).map(parse) : [];
  }

  /** Returns the row as it is stored. */
  add(row) {
    const line = JSON.stringify(row, stored);
    mkdirSync(dirname(this.#file), { recursive: true });
    appendFileSync(this.#file, `${line}\n`);
    this.#rows.push(parse(line));
    return this.#rows.at(-1);
  }

  /** The latest row of each seed. */
  of(label, settings) {
    return lastOfEach(this.#rows.filter((row) => row.label === label && isDeepStrictEqual(row.settings, settings)), ({ seed }) => seed);
  }

  builds() {
    return [...new Set(this.#ofPlenary.map(({ label }) => label))];
  }

  /** The labels of LiveKit's versions. */
  peers() {
    return [...new Set(this.#rows.map(({ label }) => label).filter(isLiveKit))];
  }

  profiles() {
    return lastOfEach(this.#ofPlenary, ({ settings }) => JSON.stringify(settings)).map(({ profile, settings }) => ({ profile, settings }));
  }

  get #ofPlenary() {
    return this.#rows.filter(({ label }) => isPlenary(label));
  }
}
