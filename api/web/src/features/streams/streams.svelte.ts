// The reactive state of the meeting's live stream.
import { type Meeting, type StreamNotice, Streams } from '@plenary/client';

export class StreamState {
  notice = $state.raw<StreamNotice | undefined>();
  readonly current = $derived(this.notice?.stream ?? undefined);
  readonly client: Streams;

  constructor(meeting: Meeting) {
    this.client = new Streams(meeting);
    this.client.on('changed', ({ notice }) => (this.notice = notice));
  }
}
