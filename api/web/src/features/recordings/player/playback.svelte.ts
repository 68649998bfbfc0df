// Plays a recording. The element with the sound is the clock, and everything else follows it.
import { untrack } from 'svelte';

import { ElementPool, type LoadedMedium } from './element-pool.svelte';
import { Links } from './links.svelte';
import {
  changesOf,
  fileTime,
  idOf,
  isIn,
  mediaOf,
  overlap,
  recordingTime,
  select,
  upcoming,
  type Content,
  type Medium,
} from './media';
import { backOff, probe } from './probe';
import { follow, hasData, HAVE_METADATA, isReadyAt, needsStart, rest, setPlaying } from './sync';
import { clockTime } from './timecode';
import { parseTimeline, type Line } from './timeline';
import { WholeFiles } from './whole-files.svelte';

/** The longest and the shortest time between two comparisons of the elements with the clock. */
const [TICK_MS, SHORTEST_TICK_MS] = [100, 10];
/** How long the sound waits for the pictures at a start or after a seek. Once it runs, it doesn't wait for them. */
const PATIENCE_MS = 1500;
/** Seeks that follow each other this quickly are a drag of the seek bar, which loads no slides. */
const DRAG_MS = 150;
/** A file is given up if it fails again within this time. */
const RELAPSE_MS = 20_000;
/** An element rounds the time that it was set to by less than this. */
const ROUNDING_MS = 250;
/** `MediaError.code`. */
const MEDIA_ERR_NETWORK = 2;
/** Firefox's `MediaError.message` on a computer without a sound device. A muted element plays there. */
const NO_SOUND_DEVICE = 'OnMediaSinkAudioError';

export class Playback {
  /** The playback position, in milliseconds since the start of the recording. */
  position = $state(0);
  /** The user has pressed play. */
  isPlaying = $state(false);
  /** The user has neither played nor sought. */
  isUntouched = $state(true);
  /** A needed file is still loading. */
  isWaiting = $state(false);
  /** The server has refused the sound for now, and the player will ask again. */
  isRefused = $state(false);
  speed = $state(1);
  volume = $state(1);
  isMuted = $state(false);
  /** The name of the selected track. `undefined` shows what the composite shows. */
  chosen = $state<string | undefined>();
  /** The videos to show. */
  shown = $state.raw<readonly Medium[]>([]);
  /** The ids of the files that can't be loaded. */
  failed = $state.raw<readonly string[]>([]);
  readonly links: Links;
  /** The object URL of each slide's image. */
  readonly slides: WholeFiles<string>;
  readonly timelines: WholeFiles<readonly Line[]>;

  readonly recording = $derived.by(() => this.links.content.recording);
  readonly layout = $derived.by(() => this.links.content.layout);
  readonly #media = $derived.by(() => mediaOf(this.links.content));
  /** A file of the current version can't be loaded. */
  readonly hasFailed = $derived.by(() => this.failed.some((id) => id.startsWith(idOf(this.links.content, ''))));
  readonly #changes = $derived(changesOf(this.layout));
  /** The ids of the files that the browser has failed to decode. */
  #undecodable = $state.raw<readonly string[]>([]);
  readonly #clips = $derived(this.#media.clips.filter((clip) => this.#isUsable(clip)));
  /** The browser can't decode the sound or a clip, so it needs the composite. */
  readonly lacksCodec = $derived(![this.#media.sound, ...this.#media.clips].every((one) => this.#decodes(one)));
  /** The tracks that the user can choose from. */
  readonly choices = $derived(
    this.#media.tracks.filter((one) => this.#decodes(one) && this.#decodes(this.#media.sound)),
  );
  /** The file with the sound. Undefined if none can be played. */
  readonly clock = $derived.by(() => {
    const { sound, composite } = this.#media;
    const isComplete = this.recording.composition.status === 'ready' && !this.links.content.isUncut;
    const isBetter = this.chosen === undefined && (this.lacksCodec || (this.layout.prefers_composite && isComplete));
    return [isBetter ? composite : undefined, sound].find((one) => one !== undefined && this.#isUsable(one));
  });
  readonly hasEnded = $derived(this.position >= this.recording.end_ms);
  readonly #start = $derived(this.#media.sound.pieces[0]?.start_ms ?? this.recording.start_ms);
  readonly isAtStart = $derived(this.isUntouched && this.position === this.#start);
  /** The time whose picture is shown. At the end, the last picture stays. */
  readonly moment = $derived(this.hasEnded ? (this.#media.sound.pieces.at(-1)?.end_ms ?? 0) - 1 : this.position);
  readonly scene = $derived(this.layout.scenes.find((one) => isIn(this.moment, one)));
  readonly slide = $derived(this.layout.slides.find((one) => isIn(this.moment, one)));

  readonly #pool = new ElementPool();
  readonly #supported: Record<string, boolean> = {};
  /** The clock's file, once its element has been set to `position`. From then on, the element says what the time is. */
  #placed: LoadedMedium | undefined;
  /** Whether the clock's element was left playing, and its time when it last stood still. */
  #wasPlaying = false;
  #restedAt = 0;
  #waitsUntil = 0;
  #dragsUntil = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isStarted = false;
  /** When each file got a second attempt. */
  #retriedAt: Partial<Record<string, number>> = {};

  /** `renew` fetches the recording with new links, and gives it to `links`. */
  constructor(content: Content, renew: () => Promise<void>, position?: number) {
    const leaveOut = (id: string): void => this.leaveOut(id);
    this.links = new Links(content, renew);
    this.slides = new WholeFiles(
      this.links,
      async (file) => URL.createObjectURL(await file.blob()),
      leaveOut,
      (url) => URL.revokeObjectURL(url),
    );
    this.timelines = new WholeFiles<readonly Line[]>(
      this.links,
      async (file) => parseTimeline(await file.text()),
      leaveOut,
    );
    // A link can name a time that has been cut since. Playback then begins after the cut.
    const { sound } = this.#media;
    const playable = recordingTime(sound, fileTime(sound, position ?? 0));
    this.position = Math.min(this.recording.end_ms, Math.max(this.#start, playable));
  }

  /** The file loaded in each of `ELEMENTS`. */
  get loaded(): readonly (LoadedMedium | undefined)[] {
    return this.#pool.files;
  }

  /** A position as the player's clock shows it. */
  timeOf(position: number): string {
    return clockTime(position, this.recording.start_ms);
  }

  /** Keeps the elements in sync until the returned function is called. */
  start(): () => void {
    this.#isStarted = true;
    this.update();
    return () => {
      [this.#isStarted, this.isPlaying] = [false, false];
      clearTimeout(this.#timer);
      this.#pool.retain([]);
      this.slides.clear();
    };
  }

  play(): void {
    if (this.hasEnded) this.seek(this.#start);
    if (this.clock === undefined) this.retry();
    [this.isPlaying, this.isUntouched] = [true, false];
    this.#waitsUntil = performance.now() + PATIENCE_MS;
    this.#pool.unlock();
    this.update();
  }

  pause(): void {
    this.#advance();
    this.isPlaying = false;
    this.update();
  }

  readonly toggle = (): void => (this.isPlaying ? this.pause() : this.play());

  seek(position: number): void {
    this.position = Math.min(this.recording.end_ms, Math.max(this.recording.start_ms, position));
    [this.#placed, this.isUntouched] = [undefined, false];
    this.#waitsUntil = performance.now() + PATIENCE_MS;
    this.update();
    this.#dragsUntil = performance.now() + DRAG_MS;
  }

  /** Shows one track while it is available. Undefined selects automatically. */
  choose(name: string | undefined): void {
    this.chosen = name;
    this.update();
  }

  /** The Svelte attachment for one of `ELEMENTS`. */
  readonly attach =
    (index: number) =>
    (element: HTMLMediaElement): (() => void) =>
      untrack(() => this.#pool.attach(index, element));

  /** Handles an element that can't load or play its file. */
  async fail(index: number, error?: Partial<MediaError> | null): Promise<void> {
    const file = this.loaded[index];
    if (file === undefined) return;
    if (error?.message?.includes(NO_SOUND_DEVICE) && !this.isMuted) {
      this.isMuted = true;
      return this.#load(file.medium);
    }
    if (!this.links.areNewerThan(file.linkedAt)) await this.links.renew();
    // A new version has other files.
    this.update();
    if (this.loaded[index] !== file) return;
    const { id, kind } = file.medium;
    if (this.links.areNewerThan(file.linkedAt)) return this.#load(file.medium);
    const answer = await probe(file.url);
    if (typeof answer === 'object') {
      this.#retriedAt[id] = undefined;
      this.isRefused ||= kind === 'sound' || kind === 'composite';
      await backOff(answer);
    }
    if (this.loaded[index] !== file) return;
    if (answer === 'failed') this.leaveOut(id);
    else if (performance.now() > (this.#retriedAt[id] ?? -Infinity) + RELAPSE_MS) {
      // The server may have had room again just now.
      if (answer === 'available') this.#retriedAt[id] = performance.now();
      this.#load(file.medium);
    } else if (error?.code === MEDIA_ERR_NETWORK) this.leaveOut(id);
    else this.#undecodable = [...this.#undecodable, id];
  }

  /** Goes on without a file that can't be loaded, unless it has the sound. */
  leaveOut(id: string): void {
    if (!this.failed.includes(id)) this.failed = [...this.failed, id];
    if (this.choices.some((track) => track.id === id && track.name === this.chosen)) this.chosen = undefined;
    if (this.clock === undefined) this.isPlaying = false;
  }

  /** Retries the files that failed. */
  retry(): void {
    for (const id of this.failed) for (const files of [this.slides, this.timelines]) files.forget(id);
    [this.failed, this.#undecodable, this.#retriedAt] = [[], [], {}];
    this.update();
  }

  /** Syncs all elements to the clock. */
  update(): void {
    if (!this.#isStarted) return;
    this.#advance();
    const pictures = this.#loadFiles();
    // Browsers pause silent videos in a background tab. The sound keeps playing.
    const visible = document.hidden ? [] : pictures.filter((one) => this.shown.includes(one));
    const late = visible.filter((one) => !this.#isReady(one));
    const isMoving = this.#runClock(late.length > 0 && performance.now() < this.#waitsUntil);
    for (const medium of pictures) {
      const video = this.#pool.elementOf(medium);
      if (video === undefined) continue;
      video.muted = true;
      if (document.hidden) setPlaying(video, false);
      else if (isMoving && visible.includes(medium)) follow(video, fileTime(medium, this.moment), this.speed);
      else rest(video, fileTime(medium, this.moment), this.isPlaying);
    }
    this.#refreshLinks(late);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.update(), this.#untilNextTick(isMoving));
  }

  #untilNextTick(isMoving: boolean): number {
    if (!this.isPlaying || this.isWaiting) return TICK_MS;
    const change = isMoving ? (this.#changes.find((at) => at > this.position) ?? Infinity) : this.position;
    return Math.min(TICK_MS, Math.max(SHORTEST_TICK_MS, (change - this.position) / this.speed));
  }

  /** Reads the position from the clock. */
  #advance(): void {
    const file = this.#placed;
    const element = file && this.loaded.includes(file) ? this.#pool.elementOf(file.medium) : undefined;
    if (file !== undefined && element !== undefined && element.error === null) {
      // The system starts and stops the sound too: for a headset's button, a phone call, or for lack of a click.
      if (element.paused === this.#wasPlaying && !element.ended) this.isPlaying = !element.paused;
      if (this.isPlaying && !element.seeking) {
        const at = recordingTime(file.medium, element.currentTime * 1000);
        // Rounding must not lead back into the previous chapter, but a phone's lock screen can seek too.
        const wentBack = fileTime(file.medium, this.position) - element.currentTime * 1000 > ROUNDING_MS;
        if (element.ended) this.position = this.recording.end_ms;
        else if (at > this.position || wentBack) this.position = at;
      }
    }
    if (this.hasEnded) [this.position, this.isPlaying] = [this.recording.end_ms, false];
  }

  /** Loads what is needed now and soon. Returns the silent videos. */
  #loadFiles(): Medium[] {
    const chosen = this.choices.find(({ name }) => name === this.chosen);
    // An erasure or a cut may have removed the track.
    this.chosen = chosen?.name;
    const { clock, layout } = this;
    const span = upcoming(this.#media.sound, this.moment);
    const isComposite = clock?.kind === 'composite';
    const { shown, loaded } = isComposite ? { shown: [clock], loaded: [] } : select(this.#clips, chosen, span);
    if (shown.length !== this.shown.length || shown.some((one, index) => one !== this.shown[index])) this.shown = shown;
    const all = clock === undefined ? loaded : [clock, ...loaded];
    this.#pool.retain(all);
    const needed = all.filter((one) => one === clock || !document.hidden);
    for (const medium of needed) if (this.#pool.fileOf(medium) === undefined) this.#load(medium);
    if (isComposite || performance.now() < this.#dragsUntil) return loaded;
    const next = layout.slides.filter(({ end_ms }) => end_ms > span.start_ms).slice(0, 2);
    for (const { picture } of next) if (picture !== null) this.slides.load(picture);
    for (const { whiteboard } of layout.scenes.filter((scene) => overlap(scene, span))) {
      const name = whiteboard === null ? null : layout.whiteboards[whiteboard]?.name;
      if (name) this.timelines.load(name);
    }
    return loaded;
  }

  /** Starts or stops the clock. Returns whether it moves: sound starts later than a video would. */
  #runClock(waitsForPictures: boolean): boolean {
    const { clock } = this;
    const [file, element] = clock ? [this.#pool.fileOf(clock), this.#pool.elementOf(clock)] : [];
    if (file === undefined || element === undefined) {
      this.isWaiting = true;
      return false;
    }
    if (this.#placed !== file && element.readyState >= HAVE_METADATA) {
      const time = fileTime(file.medium, this.position) / 1000;
      if (element.currentTime !== time) element.currentTime = time;
      [this.#placed, this.#restedAt] = [file, element.currentTime];
    }
    [element.muted, element.volume] = [this.isMuted, this.volume];
    if (element.playbackRate !== this.speed) element.playbackRate = this.speed;
    this.isWaiting = this.#placed !== file || !hasData(element) || element.error !== null || waitsForPictures;
    this.isRefused &&= this.isWaiting;
    const runs = this.isPlaying && !this.isWaiting;
    if (runs) this.#waitsUntil = 0;
    else this.#restedAt = element.currentTime;
    this.#wasPlaying = runs || (this.isPlaying && needsStart(element));
    setPlaying(element, this.#wasPlaying);
    return runs && element.currentTime > this.#restedAt;
  }

  #isReady(medium: Medium): boolean {
    const video = this.#pool.elementOf(medium);
    return video !== undefined && isReadyAt(video, fileTime(medium, this.moment));
  }

  /** Loads a file with its latest link. */
  #load(medium: Medium): void {
    this.#pool.load({ medium, url: this.links.to(medium.name), linkedAt: this.links.issuedAt });
  }

  /** A file switches to a new link only when it needs more data, because switching interrupts it. */
  #refreshLinks(late: readonly Medium[]): void {
    if (this.isPlaying || this.isWaiting || late.length > 0) this.links.renewIfDue();
    for (const medium of this.isWaiting && this.clock ? [this.clock, ...late] : late) {
      const file = this.#pool.fileOf(medium);
      if (file !== undefined && this.links.areNewerThan(file.linkedAt)) this.#load(medium);
    }
  }

  #decodes({ id, type }: Medium): boolean {
    this.#supported[type] ??= document.createElement('video').canPlayType(type) !== '';
    return this.#supported[type] && !this.#undecodable.includes(id);
  }

  #isUsable(medium: Medium): boolean {
    return this.#decodes(medium) && !this.failed.includes(medium.id);
  }
}
