/** English messages, by the server's error code. */
export const errors = {
  QUESTION_NOT_FOUND: 'The host has removed this question.',
};
