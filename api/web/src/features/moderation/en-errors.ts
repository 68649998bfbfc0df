/** English messages, by the server's error code. */
export const errors = {
  LAST_HOST: 'A meeting needs a host. Make someone else host first.',
  WAITING_ROOM_FULL: 'The waiting room is full. Try again in a moment.',
};
