/** English messages, by the server's error code. */
export const errors = {
  WHITEBOARD_FULL: 'This whiteboard is full. Delete some content, or use another whiteboard.',
  WHITEBOARD_NOT_FOUND: 'The whiteboard was deleted.',
};
