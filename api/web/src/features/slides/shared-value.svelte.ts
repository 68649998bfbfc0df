// A value that one person shows to the room for a while, such as their zoom or pointer. Without one, nothing is sent.
import { untrack } from 'svelte';

import { Channel, REPEAT_MS, type ChannelMeeting, type Fields } from '../whiteboards/channel';

/** A value that is not repeated ends, since its sender may have left, or its end may have been dropped. */
const EXPIRY_MS = 4 * REPEAT_MS;

interface Options<Value> {
  topic: string;
  /** Whether a participant may set the value. */
  accepts: (participant: string) => boolean;
  read: (fields: Fields) => Value | undefined;
}

export class SharedValue<Value extends object> {
  /** The latest value of somebody else. */
  received = $state.raw<Value | undefined>();
  #isSending = false;
  #expiry: ReturnType<typeof setTimeout> | undefined;
  #end: ReturnType<typeof setTimeout> | undefined;
  readonly #channel: Channel;

  constructor(meeting: ChannelMeeting, deck: string, { topic, accepts, read }: Options<Value>) {
    this.#channel = new Channel(meeting, topic, deck, (participant, fields) => {
      if (!accepts(participant)) return;
      const value = read(fields);
      // The latest sender takes over, so that two repeated values never alternate.
      if (value !== undefined) this.pause();
      if (JSON.stringify(value) !== JSON.stringify(this.received)) this.received = value;
      clearTimeout(this.#expiry);
      this.#expiry = setTimeout(() => (this.received = undefined), EXPIRY_MS);
    });
  }

  /** Shows a value until the next call. `undefined` ends it, whoever has sent it. */
  send(value: Value | undefined): void {
    if (value === undefined && !this.#isSending && untrack(() => this.received) === undefined) return;
    clearTimeout(this.#end);
    [this.#isSending, this.received] = [value !== undefined, undefined];
    this.#channel.present(value);
    if (value === undefined) this.#end = setTimeout(() => this.pause(), REPEAT_MS);
  }

  /** Stops sending, without ending the value for the others. */
  pause(): void {
    clearTimeout(this.#end);
    this.#isSending = false;
    this.#channel.pause();
  }

  close(): void {
    clearTimeout(this.#expiry);
    clearTimeout(this.#end);
    this.#channel.close();
  }
}
