/** English messages, by the server's error code. */
export const errors = {
  E2EE_FAILED:
    'Encryption failed, so your audio and video were stopped. Nothing was sent unencrypted. Join again, or reload the page.',
  E2EE_INVALID_SECRET: 'The key in this link is damaged. Ask the host to send the link again.',
  E2EE_REQUIRED: 'This meeting is end-to-end encrypted. Reload the page, and enter the full link or passphrase.',
  E2EE_UNSUPPORTED: "This browser can't join encrypted meetings. Update it, or use another browser.",
};
