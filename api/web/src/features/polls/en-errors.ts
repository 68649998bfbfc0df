/** English messages, by the server's error code. */
export const errors = {
  POLL_NOT_FOUND: 'The host has deleted this poll.',
  POLL_NOT_OPEN: 'This poll is closed.',
};
