// The support file: what happened to our connection, for someone who helps. Every value is picked by name, so that
// tokens, keys, addresses, messages and names can't slip in with a new field.
import type { Emitter } from '../../events';
import type { MeetingEvents } from '../../meeting-events';
import type { ClientInfo } from '../../protocol/messages';
import type { Statistics } from '../analytics/statistics';

/** The log keeps the latest events. A call on a bad network has a few a minute. */
const MAX_EVENTS = 300;

export class SupportLog {
  readonly #events: object[] = [];
  #participant: string | undefined;

  constructor(
    meeting: Emitter<MeetingEvents>,
    private readonly about: { meeting: string; client: ClientInfo },
  ) {
    meeting.on('phase', (phase) => this.#add('phase', { phase }));
    meeting.on('joined', ({ participant, session, node, time, max_video_height: maxVideoHeight }) => {
      this.#participant = participant;
      this.#add('joined', { participant, session, node, nodeTime: time, maxVideoHeight });
    });
    meeting.on('problem', (problem) => {
      this.#add(problem === undefined ? 'media_connected' : 'media_problem', { code: problem?.code });
    });
    meeting.on('published', (tracks) => {
      this.#add('published', { tracks: tracks.map(({ source, muted }) => ({ source, muted })) });
    });
    meeting.on('paused', ({ pictures }) => this.#add('paused', { videos: pictures.length }));
    meeting.on('busy', ({ busy }) => this.#add('server_busy', { busy }));
    meeting.on('unsupported', ({ tracks }) => this.#add('unsupported', { codecs: tracks.map(({ codec }) => codec) }));
    meeting.on('connection_quality', ({ changes }) => {
      const own = changes.find(({ participant }) => participant === this.#participant);
      if (own !== undefined) this.#add('weakness', { uplink: own.uplink, downlink: own.downlink, delay: own.delay });
    });
    meeting.on('ended', ({ code }) => this.#add('ended', { code }));
  }

  /** The log and these statistics, as JSON. */
  toFile(statistics: Statistics): Blob {
    const { userAgent, hardwareConcurrency: cores } = (globalThis.navigator ?? {}) as Partial<Navigator>;
    const report = {
      createdAt: new Date().toISOString(),
      ...this.about,
      participant: this.#participant,
      browser: { userAgent, cores },
      statistics: { ...statistics, received: statistics.received.map((one) => ({ ...one, participant: undefined })) },
      events: this.#events,
    };
    return new Blob([JSON.stringify(report, undefined, 2)], { type: 'application/json' });
  }

  #add(type: string, details: object): void {
    this.#events.push({ at: new Date().toISOString(), type, ...details });
    if (this.#events.length > MAX_EVENTS) this.#events.shift();
  }
}
