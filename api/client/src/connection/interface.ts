// The options and events of a `Connection`.
import type { ClientInfo, Close, Joined, Push, TrackInfo } from '../protocol/messages';
import type { Transport } from '../protocol/signal';
import type { MeetingAccess } from '../rest/api';
import type { MediaProblem } from './ice-errors';
import type { QueuePlace } from './join-queue';
import type { FrameEncryption, LocalTracks } from './peer';

/**
 * `live`: in the meeting, even while the call moves to another node. `reconnecting`: the connection was lost, and is
 * being restored.
 */
export type Phase = 'idle' | 'joining' | 'live' | 'reconnecting' | 'ended';

export interface ConnectionEvents {
  phase(phase: Phase): void;
  queue(place: QueuePlace | undefined): void;
  joined(joined: Joined): void;
  pushed(push: Push): void;
  published(tracks: TrackInfo[]): void;
  accessRenewed(access: MeetingAccess): void;
  mediaProblem(problem: MediaProblem | undefined): void;
  /** Why the call has ended. */
  ended(close: Close): void;
}

/** The end-to-end encryption of a call. */
export interface CallEncryption {
  /** What each media connection must install. Undefined in a call without media. */
  readonly frames: FrameEncryption | undefined;
}

/** The parameters of each new session. */
export interface ConnectionOptions {
  meeting: string;
  client: ClientInfo;
  /** Whether to exchange audio and video. */
  media: boolean;
  /** Whether to connect media to the standby node in advance, so that media resumes sooner after a failover. */
  warmStandby: boolean;
  /** Waits for the workers before a join. Resolves with false if the join was cancelled meanwhile. */
  startWorkers: () => Promise<boolean>;
  /** Undefined if the call is not encrypted end to end. */
  encryption: () => CallEncryption | undefined;
  openTransport: (server: string) => Transport;
  tracks: () => LocalTracks;
  published: () => TrackInfo[];
  participants: () => Iterable<string>;
  /** Called once for each join request. */
  rosterLimit: () => number | undefined;
  rejoins?: boolean | undefined;
}
