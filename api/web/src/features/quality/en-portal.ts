// English texts for call quality. The conclusions and the advice come from the server.
import { number } from '../../text/english';
import { translated } from '../../text/translation';

export const qualityText = translated('quality', {
  title: 'Call quality',
  intro: "How well each participant's connection worked, worst first. The details show the cause and what to do.",
  latestOccurrence: 'The figures cover the latest occurrence of this series.',
  none: 'No measurements',
  noneHint: 'Participants appear here a few seconds after they join.',
  search: 'Find a participant',
  participant: 'Participant',
  left: 'Left',
  rating: 'Quality',
  ratings: { poor: 'Poor', fair: 'Fair', good: 'Good', unknown: 'Not measured' },
  conclusion: 'Conclusion',
  history: 'Details and advice',
  historyOf: (name: string) => `Details and advice for ${name}`,
  qualityOf: (name: string) => `Call quality of ${name}`,

  /** Where the most important problem arose. */
  causes: {
    uplink: 'The cause is their device, or their network when sending.',
    downlink: 'The cause is their network when receiving.',
    network: 'The cause is their network.',
    sender: "The cause is another participant's device or network.",
    node: 'The cause is an overloaded node.',
    relay: 'The cause is the connection between nodes.',
  },
  advice: 'What to do:',
  connections: {
    udp: (node: number) => `Last connected to node ${node} over UDP, which works best.`,
    tcp: (node: number) => `Last connected to node ${node} over TCP, because their network blocks UDP.`,
    turn: (node: number) => `Last connected to node ${node} through the TURN server, because their network blocks UDP.`,
  },
  time: 'Time',
  uplink: 'Sent',
  downlink: 'Received',
  loss: 'Packet loss',
  roundTrip: 'Round-trip time',
  bitrate: 'Bitrate',
  freezes: 'Video freezes',
  percent: (value: number) => `${number(value)} %`,
  milliseconds: (value: number) => `${number(value)} ms`,
  kbps: (value: number) => `${number(value)} kbit/s`,
  thresholds:
    'People notice a packet loss of 5 % and a round-trip time of 400 ms. A gap in a line means that nothing was measured.',
  findings: 'All problems',
  moves: 'Reconnections',
  reasons: {
    draining: (node: number) => `Node ${node} was drained for maintenance.`,
    node_down: (node: number) => `Node ${node} failed or was restarted.`,
    overloaded: (node: number) => `Node ${node} was overloaded.`,
    connection_lost: (node: number) => `The connection to node ${node} was lost.`,
  },
  move: (time: string, reason: string, node: number | null) =>
    `${time}: ${reason} ${node === null ? "They didn't reconnect." : `They reconnected to node ${node}.`}`,
});
