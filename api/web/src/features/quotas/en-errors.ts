/** English messages, by the server's error code. */
export const errors = {
  QUOTA_REACHED: 'A quota has been used up. Delete what is no longer needed, or contact your administrator.',
};
