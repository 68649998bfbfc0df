// Follows a stream's status, and plays it. All viewers request the same URLs, so that a CDN can answer them.
import type Hls from 'hls.js';

import { texts } from '../texts';
import { read, urlOf } from './files';
import { type CaptionLine, cueAt, nextStep, type Status } from './playback';

/** The time for which the status can be cached. */
const POLL_MS = 1000;
/** Keeps a page whose code is missing from reloading in a tight loop. */
const MIN_PAGE_AGE_MS = 10_000;
/** Longer than any caption is shown, since the next one removes it. */
const CUE_SECONDS = 60;
const MEDIA_TYPE = 'video/mp4; codecs="avc1.42E01E,mp4a.40.2"';

/** Lives as long as the page. */
export class Player {
  status = $state.raw<Status | undefined>();
  hasPicture = $state(false);
  isUnsupported = $state(false);
  #source: { generation: Status['generation']; hasFailed: boolean } | undefined;
  #hls: Hls | undefined;
  #advancedAt = 0;
  #track: TextTrack | undefined;
  #cue: VTTCue | undefined;
  #lines: CaptionLine[] = [];

  constructor(private readonly video: HTMLVideoElement & { getStartDate?: () => Date }) {
    video.addEventListener('loadedmetadata', () => (this.hasPicture = true));
    video.addEventListener('play', () => (this.#advancedAt = performance.now()));
    video.addEventListener('timeupdate', () => {
      this.#advancedAt = performance.now();
      this.#showCaption();
    });
    void this.#poll();
  }

  async #poll(): Promise<void> {
    try {
      this.status = (await read<Status>('status.json', { state: 'invalid' })) ?? this.status;
      if (this.status !== undefined) await this.#follow(this.status);
    } finally {
      setTimeout(() => void this.#poll(), POLL_MS);
    }
  }

  async #follow(status: Status): Promise<void> {
    const { error, paused, ended } = this.video;
    const step = nextStep(
      status,
      this.#source && {
        generation: this.#source.generation,
        hasFailed: this.#source.hasFailed || error !== null,
        hasEnded: ended,
        // Browsers also pause at the end and after an error.
        isPaused: paused && this.hasPicture && !ended && error === null,
        stalledMs: performance.now() - this.#advancedAt,
      },
    );
    if (step !== 'keep') this.#stop();
    if (step === 'load' && !this.isUnsupported) await this.#load(status);
    if (status.state === 'live' && status.captions === true) void this.#loadCaptions();
  }

  async #load({ generation }: Status): Promise<void> {
    const { video } = this;
    const source = { generation, hasFailed: false };
    // iPhones have only the managed one.
    const sources: { MediaSource?: typeof MediaSource; ManagedMediaSource?: typeof MediaSource } = globalThis;
    if ((sources.MediaSource ?? sources.ManagedMediaSource)?.isTypeSupported(MEDIA_TYPE) === true) {
      const library = await import('./hls').catch(() => undefined);
      if (library === undefined) {
        // Browsers remember a failed import, and an upgrade may have replaced the file.
        if (performance.now() > MIN_PAGE_AGE_MS) location.reload();
        return;
      }
      this.#hls = library.createHls(() => (source.hasFailed = true));
      this.#hls.loadSource(urlOf('index.m3u8'));
      this.#hls.attachMedia(video);
    } else if (video.canPlayType('application/vnd.apple.mpegurl') === '') {
      this.isUnsupported = true;
    } else {
      video.src = urlOf('index.m3u8');
    }
    this.#source = source;
    this.#advancedAt = performance.now();
    // If the browser forbids autoplay, its controls offer to play.
    video.play().catch(() => undefined);
  }

  #stop(): void {
    this.#hls?.destroy();
    this.#hls = this.#source = undefined;
    this.hasPicture = false;
    this.video.removeAttribute('src');
    this.video.load();
  }

  async #loadCaptions(): Promise<void> {
    if (this.#track === undefined) {
      this.#track = this.video.addTextTrack('captions', texts.watch.captions);
      this.#track.mode = 'showing';
    }
    if (this.#track.mode !== 'showing') return;
    this.#lines = (await read('captions.json', { lines: this.#lines }))?.lines ?? this.#lines;
  }

  #showCaption(): void {
    const { video } = this;
    const time = this.#hls?.playingDate?.getTime() ?? Number(video.getStartDate?.()) + video.currentTime * 1000;
    const text = cueAt(this.#lines, time);
    if (text === (this.#cue?.text ?? '')) return;
    this.#cue?.track?.removeCue(this.#cue);
    this.#cue = text === '' ? undefined : new VTTCue(0, video.currentTime + CUE_SECONDS, text);
    if (this.#cue !== undefined) this.#track?.addCue(this.#cue);
  }
}
