// English texts for the nodes of the cluster.
import { number, people } from '../../text/english';
import { translated } from '../../text/translation';

const tenths = (value: number): string => number(Math.round(value * 10) / 10);

export const clusterText = translated('cluster', {
  title: 'Cluster',
  intro:
    'The servers that carry the meetings of all organisations. Drain a node before you stop it, so that no call is interrupted. This page updates automatically.',
  number,
  countOf: (count: number, all: number) => `${number(count)} of ${number(all)}`,
  percent: (value: number) => `${tenths(value)} %`,
  milliseconds: (value: number) => `${tenths(value)} ms`,
  available: 'Nodes in service',
  connected: 'People connected',
  highestLoad: 'Highest load',

  node: (id: number) => `Node ${id}`,
  status: 'Status',
  statuses: { up: 'Up', down: 'Down', draining: 'Draining', drained: 'Drained' },
  role: 'Role',
  roles: { leader: 'Leader', voter: 'Voter', learner: 'Learner (no vote)' },
  zone: 'Zone',
  noZone: 'Not set',
  version: 'Version',
  people: 'People',
  load: 'Load',
  unknown: 'Not reported',
  downHint: "This node doesn't respond. Start it again, or remove it from the cluster.",

  drain: (id: number) => `Drain node ${id}`,
  lastNode: "This node can't be drained, because no other node could take over.",
  drainQuestion: (id: number) => `Drain node ${id}?`,
  drainEffect: (count: number) =>
    count === 0
      ? 'Nobody is connected to this node. It will accept nobody until you put it back in service or restart it.'
      : `${people(count)} will be moved elsewhere without leaving the call. The node will accept nobody until you put it back in service or restart it.`,
  deadline: 'Disconnect anyone who remains after',
  deadlineHint: "Streaming encoders and older applications can't be moved, and have to reconnect.",
  progress: 'People moved',
  moving: (count: number, deadline: string) => `${people(count)} still to move, by ${deadline} at the latest.`,
  drainedHint: 'Everyone has left. You can stop this node now.',
  undrain: 'Put back in service',

  relays: 'Relays',
  relaysHint: 'A relay carries audio and video to another node when the people in a meeting are on different nodes.',
  noRelays: 'No relays',
  oneNode: 'A cluster with one node needs none.',
  relay: 'Relay',
  fromTo: (from: number, to: number) => `Node ${from} to node ${to}`,
  conditions: {
    up: 'Connected',
    lossy: 'Losing packets',
    full: 'Not enough bandwidth',
    down: 'Disconnected',
    unknown: 'Not reported',
  },
  publishers: 'People sending',
  roundTrip: 'Round-trip time',
  loss: 'Packet loss',
});
