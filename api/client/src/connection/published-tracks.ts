// The tracks that the local participant sends, and the devices that the library has opened for them.
import { openDevices, openScreen } from '../media/devices';
import { watchSystemMute } from '../media/system-mute';
import type { SourceName, TrackInfo } from '../protocol/messages';
import type { Connection } from './connection';
import type { LocalTracks } from './peer';

interface Published {
  track: MediaStreamTrack;
  muted: boolean;
  /** Whether the library opened the device, and must therefore close it. */
  isOwn: boolean;
  /** Separate from `muted`, so that the user's own mute outlasts it. */
  isMutedBySystem?: boolean;
  stopWatching?: () => void;
}

/** Unlike a canvas or a received track, a device belongs to a group. WebRTC for Node.js has no `getSettings`. */
function isDevice(track: Partial<MediaStreamTrack>): boolean {
  return 'groupId' in (track.getSettings?.() ?? {});
}

export class PublishedTracks {
  readonly #tracks = new Map<SourceName, Published>();

  constructor(
    private readonly connection: () => Pick<Connection, 'session' | 'otherSessions'>,
    private readonly isAllowed: (source: SourceName) => boolean,
    private readonly reopened: (source: SourceName, track: MediaStreamTrack) => void,
    private readonly replaced: () => void,
  ) {}

  /** Whether only the system has muted a source, so that it will come back on. */
  isInterrupted(source: SourceName): boolean {
    const published = this.#tracks.get(source);
    return published?.isMutedBySystem === true && !published.muted;
  }

  has(source: SourceName): boolean {
    return this.#tracks.has(source);
  }

  async publish(
    source: SourceName,
    track: MediaStreamTrack | undefined,
    muted = false,
  ): Promise<MediaStreamTrack | undefined> {
    const opened = track ?? (await this.#open(source));
    if (opened === undefined) return undefined;
    if (this.#tracks.get(source)?.track === opened) {
      this.mute(source, muted);
      return opened;
    }
    await this.#set(source, { track: opened, muted, isOwn: track === undefined });
    return opened;
  }

  mute(source: SourceName, muted: boolean): void {
    const published = this.#tracks.get(source);
    if (published === undefined) return;
    published.muted = muted;
    published.track.enabled = !muted;
    this.connection().session?.publish(this.infos());
  }

  async unpublish(source: SourceName): Promise<void> {
    if (!this.#tracks.has(source)) return;
    this.#remove(source);
    if (source === 'screen' && this.#tracks.get('screen_audio')?.isOwn === true) await this.unpublish('screen_audio');
    await this.#replace(source);
  }

  clear(): void {
    for (const source of [...this.#tracks.keys()]) this.#remove(source);
  }

  async #set(source: SourceName, published: Published): Promise<void> {
    const { track, muted, isOwn } = published;
    this.#remove(source);
    track.enabled = !muted;
    this.#tracks.set(source, published);
    track.addEventListener('ended', () => {
      if (this.#tracks.get(source)?.track === track) void this.unpublish(source);
    });
    if ((source === 'microphone' || source === 'camera') && (isOwn || isDevice(track))) {
      const changed = (isMuted: boolean): void => {
        published.isMutedBySystem = isMuted;
        this.connection().session?.publish(this.infos());
      };
      published.stopWatching = watchSystemMute(track, changed, () => void (isOwn && this.#reopen(source, published)));
    }
    await this.#replace(source);
  }

  /** Replaces a device that the system has left muted. If that fails, the old track stays, since it may yet return. */
  async #reopen(source: SourceName, old: Published): Promise<void> {
    const track = await this.#open(source).catch(() => undefined);
    if (track === undefined) return;
    if (this.#tracks.get(source) !== old) return track.stop();
    await this.#set(source, { track, muted: old.muted, isOwn: true });
    this.reopened(source, track);
  }

  async #open(source: SourceName): Promise<MediaStreamTrack | undefined> {
    if (source === 'camera') return (await openDevices({ camera: '' })).getVideoTracks()[0];
    if (source === 'microphone') return (await openDevices({ microphone: '' })).getAudioTracks()[0];
    const stream = await openScreen();
    const [audio] = stream?.getAudioTracks() ?? [];
    if (source === 'screen_audio') {
      // Browsers capture screen audio only together with the screen's video.
      for (const video of stream?.getVideoTracks() ?? []) video.stop();
      return audio;
    }
    if (audio !== undefined) {
      await this.publish('screen_audio', audio);
      this.#tracks.set('screen_audio', { track: audio, muted: false, isOwn: true });
    } else if (stream !== undefined && this.#tracks.get('screen_audio')?.isOwn === true) {
      // The old audio belongs to the previous screen.
      await this.unpublish('screen_audio');
    }
    return stream?.getVideoTracks()[0];
  }

  /** Forgets a track, and closes its device if the library has opened it. */
  #remove(source: SourceName): void {
    const published = this.#tracks.get(source);
    this.#tracks.delete(source);
    published?.stopWatching?.();
    if (published?.isOwn === true) published.track.stop();
  }

  async #replace(source: SourceName): Promise<void> {
    const track = this.#tracks.get(source)?.track;
    this.replaced();
    // Don't wait for these: they may be closed at any time, and promises of a closed connection never settle.
    for (const session of this.connection().otherSessions) void session.replaceTrack(source, track);
    await this.connection().session?.replaceTrack(source, track);
    // A session that is still starting publishes the latest list once it has negotiated.
    this.connection().session?.publish(this.infos());
  }

  bySource(): LocalTracks {
    return Object.fromEntries([...this.#tracks].map(([source, { track }]) => [source, track]));
  }

  /** Omits sources that the meeting has disabled, because the server would reject the whole list. */
  infos(): TrackInfo[] {
    const published = [...this.#tracks].filter(([source]) => this.isAllowed(source));
    return published.map(([source, { muted, isMutedBySystem = false }]) => ({
      source,
      muted: muted || isMutedBySystem,
    }));
  }
}
