// Plays the files of a recording in sync: all media elements follow one clock.
import type { RecordingDetails } from '@plenary/client';
import { untrack } from 'svelte';

import { localUrl } from '../../../rest/link';
import { ElementPool, type LoadedMedium } from './element-pool.svelte';
import { COMPOSITE, fileTime, isSameFile, mediaOf, select, skipGap, type Medium } from './media';
import { probe } from './probe';
import { Timelines } from './timelines.svelte';

/** How often the elements are compared with the clock. */
const TICK_MS = 200;
/**
 * An element that drifts by more than `JUMP_MS` seeks. Drift below `SYNC_MS` is ignored. In between, the playback rate
 * is adjusted.
 */
const [JUMP_MS, SYNC_MS] = [400, 60];
const MAX_SLEW = 0.04;
/** The maximum drift from the clock while playback is paused. */
const EXACT_MS = 20;
/** Links are renewed at this age, because they expire after five minutes. */
const LINKS_MS = 4 * 60_000;
/** The delay before a failed link renewal is retried. */
const RENEW_AGAIN_MS = 5000;
/** A file that takes longer than this to load is skipped. */
const PATIENCE_MS = 15_000;
/** `HTMLMediaElement.readyState`. */
const [HAVE_METADATA, HAVE_FUTURE_DATA] = [1, 3];

/** Uses the wall clock, because `performance.now()` stops while the computer sleeps. */
const isOld = (linkedAt: number): boolean => Date.now() - linkedAt > LINKS_MS;

export class Playback {
  /** The playback position, in milliseconds since the start of the recording. */
  position = $state(0);
  /** The user has pressed play. */
  isPlaying = $state(false);
  /** A needed file is still loading. */
  isWaiting = $state(false);
  /** The server has refused a file for now, and the player will ask again. */
  isRefused = $state(false);
  speed = $state(1);
  volume = $state(1);
  isMuted = $state(false);
  /** The name of the selected video or of the composite. `undefined` means automatic selection. */
  chosen = $state<string | undefined>();
  picture = $state.raw<Medium | undefined>();
  /** The names of the files that can't be played. */
  failed = $state.raw<readonly string[]>([]);
  recording = $state.raw() as RecordingDetails;
  readonly media = $derived(mediaOf(this.recording));
  readonly timelines = new Timelines();
  readonly #pool = new ElementPool();
  /** The time of the last tick; undefined while the clock is stopped. */
  #runsSince: number | undefined;
  #waitsSince: number | undefined;
  /** When the links in `recording` were issued, and when new ones were last requested. */
  #linkedAt = Date.now();
  #askedAt = 0;
  #renewal: Promise<void> | undefined;
  /** The names of the files that got a second attempt. */
  #retried: readonly string[] = [];

  /** `renew` fetches the recording with new links. */
  constructor(
    recording: RecordingDetails,
    private readonly renew: () => Promise<RecordingDetails>,
  ) {
    this.recording = recording;
    this.position = recording.start_ms;
    if (this.media.some(({ name }) => name === COMPOSITE)) this.chosen = COMPOSITE;
  }

  /** The file loaded in each of `ELEMENTS`. */
  get loaded(): readonly (LoadedMedium | undefined)[] {
    return this.#pool.files;
  }

  /** Runs the clock until the returned function is called. */
  start(): () => void {
    this.update();
    const timer = setInterval(() => this.update(), TICK_MS);
    return () => clearInterval(timer);
  }

  play(): void {
    if (this.position >= this.recording.end_ms) this.position = this.recording.start_ms;
    this.isPlaying = true;
    this.#pool.unlock();
    this.update();
  }

  pause(): void {
    this.isPlaying = false;
    this.update();
  }

  readonly toggle = (): void => (this.isPlaying ? this.pause() : this.play());

  seek(position: number): void {
    const { start_ms: start, end_ms: end } = this.recording;
    this.#runsSince = undefined;
    this.position = Math.min(end, Math.max(start, position));
    this.#waitsSince = undefined;
    this.update();
  }

  /** Shows one video while it is available, or the composite. Undefined selects automatically. */
  choose(name: string | undefined): void {
    this.chosen = name;
    this.update();
  }

  /** Applies updated details, such as a finished composite or recovered parts. */
  replace(recording: RecordingDetails): void {
    this.recording = recording;
    this.#linkedAt = Date.now();
    // Reload files whose content has changed, because their timestamps have changed too.
    for (const medium of this.media) {
      const file = this.#pool.fileOf(medium);
      if (file !== undefined && !isSameFile(file.medium, medium)) this.#load(medium);
    }
  }

  /** The Svelte attachment for one of `ELEMENTS`. */
  readonly follow =
    (index: number) =>
    (element: HTMLMediaElement): (() => void) =>
      untrack(() => this.#pool.attach(index, element));

  /** Handles an element that can't load or play its file. */
  async fail(index: number): Promise<void> {
    const file = this.loaded[index];
    if (file === undefined) return;
    await this.#renewLinks();
    // The file has been reloaded or replaced in the meantime.
    if (this.loaded[index] !== file) return;
    const isWorthAnother = this.#hasNewerLink(file) || (await this.#mayLoadLater(file));
    if (this.loaded[index] !== file) return;
    if (isWorthAnother) this.#load(file.medium);
    else this.leaveOut([file.medium.name]);
  }

  /** Asks the server why a file has failed, since elements don't tell, and waits for as long as it says. */
  async #mayLoadLater({ medium: { name }, url }: LoadedMedium): Promise<boolean> {
    const answer = await probe(url);
    if (answer === 'failed') return false;
    if (answer === 'available') {
      // The server may have had room again just now. Otherwise the browser can't decode the file.
      const isFirst = !this.#retried.includes(name);
      if (isFirst) this.#retried = [...this.#retried, name];
      return isFirst;
    }
    this.#retried = this.#retried.filter((other) => other !== name);
    this.isRefused = true;
    // Spread the viewers who were refused together.
    await new Promise((resolve) => setTimeout(resolve, answer.retryAfterMs * (1 + Math.random())));
    this.#waitsSince = undefined;
    return true;
  }

  /** Goes on without files that can't be played. */
  leaveOut(names: readonly string[]): void {
    this.failed = [...this.failed.filter((name) => !names.includes(name)), ...names];
    // If the chosen video has failed, fall back to automatic selection.
    if (this.chosen !== undefined && names.includes(this.chosen)) this.chosen = undefined;
  }

  /** Retries the files that failed. */
  retry(): void {
    [this.failed, this.#retried] = [[], []];
    this.update();
  }

  /** Syncs all elements to the clock. */
  update(): void {
    this.#advance();
    const at = this.position;
    const playable = this.media.filter(({ name }) => !this.failed.includes(name));
    // Without the right to the tracks, there is nothing to choose.
    const chosen = this.recording.access === undefined ? this.chosen : COMPOSITE;
    const { picture, needed, loaded } = select(this.recording, playable, at, chosen);
    this.picture = picture;
    this.#pool.retain(loaded);
    for (const medium of loaded) if (this.#pool.fileOf(medium) === undefined) this.#load(medium);
    // In a background tab, don't wait for silent videos, which browsers pause there. The audio keeps playing.
    const isUsed = ({ kind }: Medium): boolean => !document.hidden || kind === 'sound' || kind === 'composite';
    const missing = needed.filter((medium) => isUsed(medium) && !this.#isReady(medium, at));
    this.isWaiting = missing.length > 0;
    this.isRefused &&= this.isWaiting;
    const runs = this.isPlaying && !this.isWaiting;
    this.#runsSince = runs ? performance.now() : undefined;
    this.#refreshLinks(missing);
    for (const medium of loaded) {
      if (isUsed(medium)) this.#align(medium, at, runs);
      else this.#pool.elementOf(medium)?.pause();
    }
    this.#limitWaiting(missing);
  }

  #advance(): void {
    const passed = this.#runsSince === undefined ? 0 : performance.now() - this.#runsSince;
    const { end_ms: end } = this.recording;
    const at = this.position + passed * this.speed;
    this.position = Math.min(end, this.isPlaying ? skipGap(this.recording, at) : at);
    if (this.position >= end) this.isPlaying = false;
  }

  /** Loads a file with its latest link. */
  #load(medium: Medium): void {
    if (medium.kind !== 'whiteboard') {
      this.#pool.load({ medium, url: this.#linkTo(medium), linkedAt: this.#linkedAt });
      return;
    }
    const link = async (): Promise<string> => {
      if (isOld(this.#linkedAt)) await this.#renewLinks();
      return this.#linkTo(medium);
    };
    this.timelines.load(medium, link).catch(() => this.leaveOut([medium.name]));
  }

  #linkTo(medium: Medium): string {
    const { files, tracks, whiteboards } = this.recording;
    return localUrl([...files, ...tracks, ...whiteboards].find(({ name }) => name === medium.name)?.url ?? '');
  }

  /**
   * Renews old links. A file switches to its new link only when it needs more data, because switching interrupts
   * playback.
   */
  #refreshLinks(missing: readonly Medium[]): void {
    const needsLinks = this.isPlaying || this.isWaiting;
    if (needsLinks && isOld(this.#linkedAt) && Date.now() - this.#askedAt > RENEW_AGAIN_MS) void this.#renewLinks();
    for (const medium of missing) {
      const file = this.#pool.fileOf(medium);
      if (file !== undefined && this.#hasNewerLink(file)) this.#load(medium);
    }
  }

  #hasNewerLink({ linkedAt }: LoadedMedium): boolean {
    return isOld(linkedAt) && !isOld(this.#linkedAt);
  }

  /** If the renewal fails, the old links stay in use. */
  #renewLinks(): Promise<void> {
    this.#askedAt = Date.now();
    this.#renewal ??= this.renew()
      .then(
        (recording) => this.replace(recording),
        () => undefined,
      )
      .finally(() => (this.#renewal = undefined));
    return this.#renewal;
  }

  /** Skips files that load too slowly. Waiting counts only after a click (for iOS) and in a visible tab (Chrome). */
  #limitWaiting(missing: readonly Medium[]): void {
    const counts = this.isWaiting && this.isPlaying && !document.hidden;
    this.#waitsSince = counts ? (this.#waitsSince ?? performance.now()) : undefined;
    if (this.#waitsSince === undefined || performance.now() - this.#waitsSince <= PATIENCE_MS) return;
    this.#waitsSince = undefined;
    this.leaveOut(missing.map(({ name }) => name));
  }

  #isReady(medium: Medium, at: number): boolean {
    if (medium.kind === 'whiteboard') return this.timelines.of(medium) !== undefined;
    const [element, time] = [this.#pool.elementOf(medium), fileTime(medium, at)];
    if (time === undefined || element?.ended === true) return true;
    return (
      element !== undefined &&
      !element.seeking &&
      element.readyState >= HAVE_FUTURE_DATA &&
      Math.abs(element.currentTime * 1000 - time) <= JUMP_MS
    );
  }

  #align(medium: Medium, at: number, runs: boolean): void {
    const element = this.#pool.elementOf(medium);
    if (element === undefined) return;
    const hasSound = medium.kind === 'sound' || medium.kind === 'composite';
    [element.muted, element.volume] = [!hasSound || this.isMuted, this.volume];
    const time = fileTime(medium, at);
    // Between two pieces, the element waits at the start of the next piece.
    const next = time ?? medium.pieces.find((piece) => piece.start_ms >= at)?.file_ms;
    // Clamp to the file's duration, since its last frame may start slightly before the piece ends.
    const wanted =
      next === undefined || !Number.isFinite(element.duration) ? next : Math.min(next, element.duration * 1000);
    const ahead = wanted === undefined ? 0 : element.currentTime * 1000 - wanted;
    const canJump = element.readyState >= HAVE_METADATA && !element.seeking;
    if (canJump && wanted !== undefined && Math.abs(ahead) > (this.isPlaying ? JUMP_MS : EXACT_MS))
      element.currentTime = wanted / 1000;
    const slew = Math.abs(ahead) > SYNC_MS ? Math.min(MAX_SLEW, Math.max(-MAX_SLEW, ahead / 2000)) : 0;
    const rate = this.speed * (1 - slew);
    if (element.playbackRate !== rate) element.playbackRate = rate;
    // Call `play()` early, as iOS loads only metadata until then. Without data, the element can't run ahead.
    const loads = this.isPlaying && element.readyState < HAVE_FUTURE_DATA;
    if (!(runs || loads) || time === undefined) {
      if (!element.paused) element.pause();
    } else if (element.paused && !element.ended) {
      element.play().catch((error: unknown) => {
        // The browser requires another click. The element's `error` event reports all other failures.
        if (error instanceof DOMException && error.name === 'NotAllowedError') this.pause();
      });
    }
  }
}
