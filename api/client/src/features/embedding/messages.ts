// The messages between `<plenary-meeting>` and the page in its frame. Applications bundle the element, so the two can be
// of different releases: messages only gain types and fields.

export interface EmbeddedParticipant {
  /** The `participant_id` of the person's join link. */
  id: string;
  name: string;
  /** `host`, `co_host`, `presenter` or `attendee`. */
  role: string;
}

/** The `detail` of each event of `<plenary-meeting>`. */
export interface EmbedEvents {
  /** The user is in the call. This repeats after a reload, but not after a reconnect. */
  joined: { participantId: string };
  /** The user is out of the call, for a reason such as `left`, `removed`, `waiting` or `meeting_ended`. */
  left: { reason: string };
  /** The people whom the user sees in their room. In a large meeting, the list has fewer than `count`. */
  participants: { count: number; participants: EmbeddedParticipant[] };
  /** The meeting can't be shown, or can't use devices. `message` is for developers. */
  error: { code: string; message: string };
}

export type FrameMessage =
  | { plenary: 'hello' }
  /** The frame accepts commands from now on. */
  | { plenary: 'ready' }
  /** The frame has received a command. */
  | { plenary: 'ack' }
  /** What the element hands back after a reload. It contains no secret. */
  | { plenary: 'keep'; state: unknown }
  | { [Type in keyof EmbedEvents]: { plenary: 'event'; type: Type; detail: EmbedEvents[Type] } }[keyof EmbedEvents];

export type ParentMessage =
  { plenary: 'welcome'; state: unknown } | { plenary: 'mute'; device: 'microphone' | 'camera' } | { plenary: 'leave' };
