// English labels for the audit trail.
export const groups = { 'node.': 'Nodes', 'cluster.': 'Cluster' };
export const actions = {
  'node.drain': 'Drained a node',
  'node.undrain': 'Stopped draining a node',
  'cluster.confirm_time': "Confirmed the cluster's time",
  'cluster.take_over': 'Confirmed the takeover after a restore',
  'cluster.expire_audit': 'Deleted old audit entries',
  'cluster.give_up_audit': 'Gave up lost audit entries',
  'cluster.replace_keys': "Replaced the cluster's keys",
};
