// Carries a changing value of a whiteboard, such as the presenter's view, to the others in the room as `data` messages.
import type { Meeting } from '@plenary/client';

import { Throttle } from '../../ui/throttle';

/** Messages are not stored, and a busy room drops some. Repeating the value also serves those who come later. */
export const REPEAT_MS = 2000;
const INTERVAL_MS = 120;
/** A room of 1,000 carries about ten messages a second, which the view and the pointer share. */
const INTERVAL_PER_PERSON_MS = 0.2;

export type ChannelMeeting = Pick<Meeting, 'on' | 'request'> & { participantCount?: number };
export type Fields = Record<string, unknown>;

export class Channel {
  #value: object | undefined;
  #timer: ReturnType<typeof setInterval> | undefined;
  readonly #throttle = new Throttle<object | undefined>(INTERVAL_MS, (value) => this.#send(value));
  readonly #unsubscribe: () => void;

  constructor(
    private readonly meeting: ChannelMeeting,
    private readonly topic: string,
    private readonly whiteboard: string,
    onmessage: (participant: string, fields: Fields) => void,
  ) {
    this.#unsubscribe = meeting.on('data', (message) => {
      const fields = (message.payload ?? {}) as Fields;
      if (message.topic === topic && fields['whiteboard'] === whiteboard) onmessage(message.participant, fields);
    });
  }

  /** Sends this value until the next call, or until `pause`. */
  present(value: object | undefined): void {
    this.#value = value;
    this.#throttle.intervalMs = Math.max(INTERVAL_MS, INTERVAL_PER_PERSON_MS * (this.meeting.participantCount ?? 0));
    this.#throttle.push(value);
    this.#timer ??= setInterval(() => this.#send(this.#value), REPEAT_MS);
  }

  pause(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#throttle.stop();
  }

  close(): void {
    this.pause();
    this.#unsubscribe();
  }

  #send(value: object | undefined): void {
    const payload = { whiteboard: this.whiteboard, ...value };
    this.meeting.request({ type: 'data', topic: this.topic, payload }).catch(() => undefined);
  }
}
