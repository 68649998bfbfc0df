/** English messages, by the server's error code. */
export const errors = {
  NO_STREAM: 'The stream has ended.',
  NO_ENCODER: 'No server can stream this meeting right now.',
  STREAM_RUNNING: 'This meeting is being streamed.',
};
