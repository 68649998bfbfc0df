// Each speaker and each telephone prompt is a tone of its own, so that a test can tell who hears what.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { until } from './browser.mjs';

export const BUILT_IN_PROMPTS = fileURLToPath(new URL('../../../node/telephone/prompts', import.meta.url));
const PROMPT_NAMES = (await readdir(join(BUILT_IN_PROMPTS, 'en'))).filter((file) => file.endsWith('.opus')).map((file) => basename(file, '.opus'));

/** The frequencies for speakers, in Hz. None is a harmonic of another. */
export const TONES = Array.from({ length: 10 }, (_, index) => 430 + 100 * index);
/** The frequency of each prompt. All must be below the 3,400 Hz of G.711. */
const PROMPTS = new Map(PROMPT_NAMES.map((name, index) => [name, 1500 + 40 * index]));
const FREQUENCIES = [...TONES, ...PROMPTS.values()];
const PROMPT_SECONDS = 0.5;

/** Four tones together don't clip. */
export const AMPLITUDE = 0.2;
/** A tone counts as heard from 20 dB below its amplitude. */
export const AUDIBLE = AMPLITUDE / 10;
/** Sound is analysed in blocks of 100 ms. */
const BLOCKS_PER_SECOND = 10;
/** A state must last for so many blocks. */
const STEADY_BLOCKS = 5;

/** The sample with this index of a tone, from -1 to 1. */
export const sampleOf = (frequency, index, rate) => AMPLITUDE * Math.sin((2 * Math.PI * frequency * index) / rate);

/** A WAV file with a tone: mono, 16 bits at 16 kHz. */
export function toneFile(frequency, seconds) {
  const rate = 16_000;
  // Computing each sample of a long file would delay the scripted callers' packets.
  const second = Int16Array.from({ length: rate }, (_, index) => 32_767 * sampleOf(frequency, index, rate));
  const samples = Buffer.alloc(2 * rate * seconds, Buffer.from(second.buffer));
  const header = Buffer.from('RIFF....WAVEfmt ....................data....');
  for (const [at, value] of [[4, 36 + samples.length], [16, 16], [24, rate], [28, 2 * rate], [40, samples.length]]) header.writeUInt32LE(value, at);
  for (const [at, value] of [[20, 1], [22, 1], [32, 2], [34, 16]]) header.writeUInt16LE(value, at);
  return Buffer.concat([header, samples]);
}

/** Fills a folder for `telephone.prompts`, in which tones replace the English prompts. */
export async function writeTonePrompts(folder) {
  await mkdir(join(folder, 'en'), { recursive: true });
  for (const [name, frequency] of PROMPTS) await writeFile(join(folder, 'en', `${name}.wav`), toneFile(frequency, PROMPT_SECONDS));
}

/** Converts samples with 16 bits, in little-endian order. */
export const samplesOf = (bytes) => Float32Array.from({ length: bytes.length >> 1 }, (_, index) => bytes.readInt16LE(2 * index) / 32_768);

/** Decodes the sound of a media file to 8 kHz. */
export const decode = (file) => samplesOf(execFileSync('ffmpeg', ['-v', 'error', '-i', file, '-f', 's16le', '-ar', '8000', '-ac', '1', '-'], { maxBuffer: 1 << 26 }));

/** The amplitudes of these frequencies, by the Goertzel algorithm with a Hann window. */
export function amplitudes(samples, rate, frequencies) {
  const windowed = samples.map((sample, index) => sample * Math.sin((Math.PI * index) / samples.length) ** 2);
  return frequencies.map((frequency) => {
    const factor = 2 * Math.cos((2 * Math.PI * frequency) / rate);
    let [last, before] = [0, 0];
    for (const sample of windowed) {
      const next = sample + factor * last - before;
      before = last;
      last = next;
    }
    return (4 * Math.sqrt(last ** 2 + before ** 2 - factor * last * before)) / samples.length;
  });
}

/** What somebody has heard. `blocks` has the audible frequencies of each 100 ms. */
export class Listener {
  blocks = [];
  #rest = [];
  /** The block after the last prompt that was waited for. */
  #promptsFrom = 0;

  constructor(name) {
    this.name = name;
  }

  /** Fetches new sound. Listeners that are given their sound don't need to. */
  async update() {}

  addSamples(samples, rate) {
    this.#rest = this.#rest.concat(Array.from(samples));
    const size = rate / BLOCKS_PER_SECOND;
    while (this.#rest.length >= size) {
      const levels = amplitudes(this.#rest.splice(0, size), rate, FREQUENCIES);
      // The prompts' frequencies are so close that the start and the end of one also reach those next to it.
      const isPeak = (index) => index < TONES.length || levels[index] >= Math.max(levels[index - 1] ?? 0, levels[index + 1] ?? 0) / 2;
      this.blocks.push(FREQUENCIES.filter((_, index) => levels[index] >= AUDIBLE && isPeak(index)));
    }
  }

  /** The present position, for `tonesSince` and `shareSince`. */
  async mark() {
    await this.update();
    return this.blocks.length;
  }

  /** The speakers' tones that were audible in two successive blocks. A click has all frequencies, but only in one. */
  tonesSince(mark) {
    return TONES.filter((tone) => this.#find(mark, 2, (block) => block.includes(tone)) !== undefined);
  }

  /** The share of the time in which a tone was audible. */
  shareSince(mark, tone) {
    const blocks = this.blocks.slice(mark);
    return blocks.filter((block) => block.includes(tone)).length / blocks.length;
  }

  /** Waits until these speakers' tones are audible, and no other. Without tones, it waits for half a second without speakers. */
  async hears(...tones) {
    const mark = await this.mark();
    const matches = (block) => TONES.every((tone) => block.includes(tone) === tones.includes(tone));
    await this.#until(`hears ${tones.join(' and ') || 'nobody'}`, () => this.#find(mark, STEADY_BLOCKS, matches));
  }

  /** Waits for a prompt that comes after the one that was last waited for. */
  async hearsPrompt(name) {
    assert.ok(PROMPTS.has(name), `there is no prompt ${name}`);
    const plays = (block) => block.includes(PROMPTS.get(name));
    const start = await this.#until(`hears the prompt ${name}`, () => this.#find(this.#promptsFrom, 2, plays));
    // The call can end with the prompt.
    this.#promptsFrom = await this.#until(`hears the end of ${name}`, () => this.#find(start, 1, (block) => !plays(block)) ?? (this.hasEnded ? this.blocks.length : undefined));
  }

  /** The names of the prompts so far. */
  get prompts() {
    const startsAt = (index, tone) => !this.blocks[index - 1]?.includes(tone) && this.blocks[index].includes(tone) && this.blocks[index + 1]?.includes(tone);
    return this.blocks.flatMap((_, index) => [...PROMPTS].filter(([, tone]) => startsAt(index, tone)).map(([name]) => name));
  }

  /** Where the first run of so many matching blocks starts. */
  #find(from, length, matches) {
    for (let index = from, run = 0; index < this.blocks.length; index++) {
      run = matches(this.blocks[index]) ? run + 1 : 0;
      if (run === length) return index + 1 - length;
    }
    return undefined;
  }

  async #until(what, look) {
    try {
      return await until(`${this.name} ${what}`, () => this.update().then(look));
    } catch (error) {
      assert.fail(`${error.message}\nprompts: ${this.prompts.join(' ')}\ntones so far: ${this.tonesSince(0)}\nthe last of ${this.blocks.length} blocks: ${JSON.stringify(this.blocks.slice(-20))}`);
    }
  }
}

/** In the page: the microphone is a tone, and `window.heard` gets a block for what the page plays. */
function useTones({ tone, amplitude, tones, audible, blockMs }) {
  const audio = new AudioContext();
  const [oscillator, microphone] = [new OscillatorNode(audio, { frequency: tone }), audio.createMediaStreamDestination()];
  oscillator.connect(new GainNode(audio, { gain: amplitude })).connect(microphone);
  oscillator.start();
  navigator.mediaDevices.getUserMedia = async ({ video }) => {
    if (video) throw new DOMException('no camera', 'NotFoundError');
    return microphone.stream.clone();
  };

  const analyser = new AnalyserNode(audio, { fftSize: 4096, smoothingTimeConstant: 0 });
  const decibels = new Float32Array(analyser.frequencyBinCount);
  // The analyser's Blackman window and its one-sided spectrum scale an amplitude by 0.21.
  const amplitudeOf = (frequency) => 10 ** (decibels[Math.round((frequency * analyser.fftSize) / audio.sampleRate)] / 20) / 0.21;
  const sources = new Map();
  window.heard = [];
  setInterval(() => {
    const playing = [...document.querySelectorAll('audio')].filter(({ muted, paused }) => !muted && !paused).flatMap(({ srcObject }) => srcObject?.getAudioTracks() ?? []);
    for (const track of playing.filter((one) => !sources.has(one))) {
      sources.set(track, audio.createMediaStreamSource(new MediaStream([track])));
      sources.get(track).connect(analyser);
    }
    for (const track of [...sources.keys()].filter((one) => !playing.includes(one))) {
      sources.get(track).disconnect();
      sources.delete(track);
    }
    analyser.getFloatFrequencyData(decibels);
    window.heard.push(tones.filter((frequency) => amplitudeOf(frequency) >= audible));
  }, blockMs);
}

/** Somebody in a browser, who has a microphone with this tone and no camera. */
export class PageListener extends Listener {
  constructor(name, page, tone) {
    super(name);
    Object.assign(this, { page, tone });
  }

  /** Call this before the page loads. */
  prepare() {
    return this.page.addInitScript(useTones, { tone: this.tone, amplitude: AMPLITUDE, tones: TONES, audible: AUDIBLE, blockMs: 1000 / BLOCKS_PER_SECOND });
  }

  async update() {
    this.blocks.push(...(await this.page.evaluate(() => window.heard.splice(0))));
  }
}
