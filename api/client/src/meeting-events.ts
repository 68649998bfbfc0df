// The events that a meeting emits.
import type { MediaProblem } from './connection/ice-errors';
import type { Phase } from './connection/interface';
import type { QueuePlace } from './connection/join-queue';
import type { Encryption } from './features/encryption/encryption';
import type { Participants } from './features/participants/roster';
import type { WeakConnections } from './features/quality/weak-connections';
import type { ReceivedMedia } from './media/received';
import type { Close, Joined, Member, Push, SourceName, TrackInfo } from './protocol/messages';

/** The server's notifications, by type. Each node documents them at `/docs`, under "Signalling". */
export type Notifications = { [Type in Push['type']]: Extract<Push, { type: Type }> };

/** A meeting's events: those of the library, plus all server notifications. */
export interface MeetingEvents extends Notifications, LibraryEvents {}

interface LibraryEvents {
  phase: Phase;
  /** A join or a reconnect waits for a busy server; undefined when that wait is over. */
  queue: QueuePlace | undefined;
  /** We have joined, or moved to another node. The server then resends the meeting's state as notifications. */
  joined: Joined;
  /**
   * Another participant entered our room, or was there when we entered. Without breakout rooms, the room is the whole
   * meeting.
   */
  arrived: Member;
  /** Another participant left our room, or we left theirs. */
  left: Member;
  /** We have entered this breakout room; undefined means the main room. */
  room: string | undefined;
  /** A participant in any room arrived, left or changed. The payload lists the participants in our room. */
  participants: Participants;
  /** The verification code or the state of another participant's encryption has changed. */
  encryption: Encryption;
  /** A connection in our room, which may be our own, has become weak or has recovered. */
  weakConnections: WeakConnections;
  /** The displayed videos or the received streams have changed. */
  media: ReceivedMedia;
  /** The server has confirmed our published tracks. */
  published: TrackInfo[];
  /** The library has replaced the track of a device that it had opened, because the system left it muted. */
  reopened: { source: SourceName; track: MediaStreamTrack };
  /** Why there is no media connection; undefined once it is established. */
  problem: MediaProblem | undefined;
  /** The call has ended. Unless we left voluntarily, `code` gives the reason. */
  ended: Close;
}

/** The type makes the compiler refuse an event that is missing here. */
const LIBRARY_EVENTS: Record<keyof LibraryEvents, true> = {
  phase: true,
  queue: true,
  joined: true,
  arrived: true,
  left: true,
  room: true,
  participants: true,
  encryption: true,
  weakConnections: true,
  media: true,
  published: true,
  reopened: true,
  problem: true,
  ended: true,
};

/** Whether only the library may emit this event. A node could otherwise dictate the verification code, for example. */
export function isLibraryEvent(type: string): boolean {
  return Object.hasOwn(LIBRARY_EVENTS, type);
}
