/** English messages, by the server's error code. */
export const errors = {
  ACCOUNT_NOT_FOUND: 'This account no longer exists. Reload the page.',
  EMAIL_TAKEN: 'This email already has an account. Sign in instead.',
  ACCOUNT_DISABLED: 'Your account is disabled. Contact your administrator.',
  INVALID_CREDENTIALS: 'Wrong email or password. Try again.',
  PASSWORD_CHANGE_REQUIRED: 'Your password is correct, but you must change it before you can sign in.',
  INVITATION_NOT_FOUND: "This invitation isn't valid. Sign in if you have an account, or ask for a new one.",
};
