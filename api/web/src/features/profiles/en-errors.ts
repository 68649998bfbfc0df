/** English messages, by the server's error code. */
export const errors = {
  INVALID_RESET_LINK: "This link doesn't work. Request a new one.",
  SIGN_IN_FAILED: "Single sign-on didn't work. Try again. If that doesn't help, contact your administrator.",
};
