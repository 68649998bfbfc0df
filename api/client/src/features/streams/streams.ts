// The meeting's live stream, and the participants' consent.
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { StreamNotice } from '../../protocol/messages';
import type { Streaming } from '../../rest/generated';

export type WatchLink = NonNullable<Streaming['link']>;

/** An RTMP or RTMPS server. Without `key`, the URL ends with the stream key. */
export interface StreamDestination {
  url: string;
  key?: string;
}

export interface StreamEvents {
  /** The stream or someone's consent has changed. */
  changed: Streams;
}

/** Keeps the live stream of a meeting up to date. Create it before joining. Methods throw an `ApiError`. */
export class Streams extends Emitter<StreamEvents> {
  /** The stream and the consent to it. Undefined unless the meeting has had a stream. */
  notice: StreamNotice | undefined;

  constructor(private readonly meeting: Meeting) {
    super();
    const update = (notice?: StreamNotice): void => {
      this.notice = notice;
      this.emit('changed', this);
    };
    // The stream may have ended while we were away, and then the node sends nothing.
    meeting.on('joined', () => update());
    meeting.on('ended', () => update());
    meeting.on('stream', update);
  }

  /** Agrees to be in the stream, or declines. This can be changed at any time. */
  async answer(agrees: boolean): Promise<void> {
    await this.meeting.rest('POST', 'stream/consent', { consent: agrees });
  }

  /** Goes live, which counts as our consent. This and the following methods are for hosts only. */
  async start(options: { targets?: StreamDestination[]; watch_link?: boolean } = {}): Promise<void> {
    await this.meeting.rest('POST', 'stream/start', options);
  }

  async stop(): Promise<void> {
    await this.meeting.rest('POST', 'stream/stop');
  }

  async addTarget(target: StreamDestination): Promise<void> {
    await this.meeting.rest('POST', 'stream/targets', target);
  }

  async removeTarget(id: number): Promise<void> {
    await this.meeting.rest('DELETE', `stream/targets/${String(id)}`);
  }

  async link(): Promise<WatchLink | null> {
    return (await this.meeting.rest('GET', 'stream')).link;
  }

  /** Creates the watch link, unless the meeting has one. */
  async createLink(): Promise<WatchLink | null> {
    return (await this.meeting.rest('PUT', 'stream/link')).link;
  }

  async revokeLink(): Promise<void> {
    await this.meeting.rest('DELETE', 'stream/link');
  }
}
