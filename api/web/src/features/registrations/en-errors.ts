/** English messages, by the server's error code. */
export const errors = {
  REGISTRATION_CLOSED: 'Registration is closed.',
  REGISTRATION_REQUIRED: 'This meeting needs a registration. Reload the page to register.',
};
