// English labels for the audit trail.
export const groups = { 'webhook.': 'Webhooks' };
export const actions = {
  'webhook.create': 'Created a webhook',
  'webhook.update': 'Changed a webhook',
  'webhook.rotate_secret': "Rotated a webhook's secret",
  'webhook.test': 'Sent a test event',
  'webhook.replay': 'Sent events again',
  'webhook.delete': 'Deleted a webhook',
};
