// Plays received media in the application's elements. Slots switch participants constantly, but each element stays
// with its participant.
import type { VideoSource } from '../protocol/messages';
import { playWhenAllowed } from './autoplay';
import type { ReceivedMedia } from './received';
import { playOnSpeaker, speakerElement } from './speaker';

interface AttachedVideo {
  element: HTMLVideoElement;
  participant: string;
  source: VideoSource;
  /** The key of the slot whose stream the element plays. */
  key: string | undefined;
  /** The track of a self-view. */
  ownTrack?: MediaStreamTrack | undefined;
  isPaused: boolean;
  stop: () => void;
}

type OwnTracks = Partial<Record<VideoSource, MediaStreamTrack | undefined>>;

interface AudioPlayer {
  element: HTMLAudioElement;
  stop: () => void;
}

/** The polling interval for slots that are about to switch. It is shorter than a video frame (33 ms). */
const INTERVAL_MS = 15;

export class Elements {
  readonly #videos = new Set<AttachedVideo>();
  readonly #players = new Map<string, AudioPlayer>();
  #playsAudio = false;
  #timer: ReturnType<typeof setInterval> | undefined;

  /** `ownTracks` returns the published tracks if the participant is the local one. */
  constructor(
    private readonly received: ReceivedMedia,
    private readonly ownTracks: (participant: string) => OwnTracks | undefined,
  ) {}

  /** Shows a participant's video in an element. While no video is received, the last frame stays visible. */
  attach(element: HTMLVideoElement, participant: string, source: VideoSource): () => void {
    const video: AttachedVideo = {
      element,
      participant,
      source,
      key: undefined,
      isPaused: false,
      stop: () => undefined,
    };
    this.#videos.add(video);
    this.update();
    return () => {
      this.#detach(video);
      this.update();
    };
  }

  /** Discards the state of a participant who has left. */
  forget(participant: string): void {
    for (const video of [...this.#videos].filter((one) => one.participant === participant)) this.#detach(video);
  }

  /** Plays everybody's audio. */
  playAudio(): () => void {
    this.#playsAudio = true;
    this.update();
    return () => {
      this.#playsAudio = false;
      this.update();
    };
  }

  /** Call this when the received streams, the participants or the published tracks change. */
  update(): void {
    for (const video of this.#videos) this.#updateVideo(video);
    this.#updateAudio();
    const isChanging =
      this.#videos.size > 0 &&
      this.received.slots.some((slot) => slot.kind === 'video' && (slot.pending || slot.uncertain));
    if (!isChanging) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    } else {
      this.#timer ??= setInterval(() => this.#lookAtFrames(), INTERVAL_MS);
    }
  }

  #detach(video: AttachedVideo): void {
    if (!this.#videos.delete(video)) return;
    video.stop();
    video.element.srcObject = null;
  }

  /** Detects slots that have switched, that is, have played a frame of their next participant. */
  #lookAtFrames(): void {
    for (const { key, kind } of this.received.slots) {
      if (kind === 'video') this.received.frameShown(key, undefined);
    }
  }

  #showOwn(video: AttachedVideo, track: MediaStreamTrack | undefined): void {
    if (track === video.ownTrack) return;
    video.stop();
    video.ownTrack = track;
    video.element.srcObject = track ? new MediaStream([track]) : null;
    if (track) video.stop = playWhenAllowed(video.element);
  }

  #updateVideo(video: AttachedVideo): void {
    const own = this.ownTracks(video.participant);
    if (own) return this.#showOwn(video, own[video.source]);
    const key = this.received.slotOf(video.participant, video.source);
    const slot = this.received.slots.find((one) => one.key === key);
    if (slot === undefined || slot.frozen) {
      // Pause, because the next frames may belong to another participant.
      video.isPaused = true;
      video.stop();
      video.element.pause();
      return;
    }
    const stream = this.received.streams.find((one) => one.key === key)?.stream;
    if (stream === undefined || (key === video.key && !video.isPaused)) return;
    video.stop();
    if (video.element.srcObject !== stream) video.element.srcObject = stream;
    video.stop = playWhenAllowed(video.element);
    [video.key, video.isPaused] = [key, false];
  }

  #updateAudio(): void {
    const streams = this.#playsAudio ? this.received.streams.filter(({ kind }) => kind === 'audio') : [];
    for (const [key, { stop }] of this.#players) {
      if (streams.some((slot) => slot.key === key)) continue;
      stop();
      this.#players.delete(key);
    }
    for (const { key, stream, audible } of streams) {
      let player = this.#players.get(key);
      if (player === undefined) {
        const element = speakerElement();
        player = { element, stop: playOnSpeaker(element, stream) };
        this.#players.set(key, player);
      }
      player.element.muted = !audible;
    }
  }
}
