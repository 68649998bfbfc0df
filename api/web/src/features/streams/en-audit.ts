// English labels for the audit trail.
export const groups = {
  'stream.': 'Live streams',
};
export const actions = {
  'stream.start': 'Started a live stream',
  'stream.stop': 'Stopped a live stream',
  'stream.agree': 'Agreed to be streamed',
  'stream.decline': 'Declined to be streamed',
  'stream.add_target': 'Added a stream destination',
  'stream.remove_target': 'Removed a stream destination',
  'stream.create_link': 'Created a watch link',
  'stream.revoke_link': 'Revoked a watch link',
};
