/** English messages, by the server's error code. */
export const errors = {
  FILE_NOT_FOUND: 'This file is no longer available.',
};
