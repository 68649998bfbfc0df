/** English messages, by the server's error code. */
export const errors = {
  RECORDING_DISABLED: "This meeting can't be recorded.",
  RECORDING_ENDED: 'The recording has ended. Start a new recording.',
  RECORDING_HELD: "An administrator has placed this recording on hold, so it can't be deleted.",
  RECORDING_NOT_FOUND: "This recording no longer exists, or you weren't in the meeting when it was made.",
};
