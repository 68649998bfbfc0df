// English texts for call quality. The technical findings come from the server, in English.
import { number } from '../../text/english';
import { translated } from '../../text/translation';

export const qualityText = translated('quality', {
  title: 'Call quality',
  intro: "How well each participant's connection worked, worst first. The details show the cause and what to do.",
  day: 'Date',
  latestOccurrence: 'The figures cover the latest occurrence of this series.',
  none: 'No measurements',
  noneHint: 'Participants appear here a few seconds after they join.',
  noneKept: 'Nothing was measured, or newer measurements have replaced these.',
  search: 'Find a participant',
  participant: 'Participant',
  left: 'Left',
  rating: 'Quality',
  ratings: { poor: 'Poor', fair: 'Fair', good: 'Good', unknown: 'Not measured' },
  conclusion: 'Conclusion',
  history: 'Details and advice',
  historyOf: (name: string) => `Details and advice for ${name}`,
  qualityOf: (name: string) => `Call quality of ${name}`,

  /** By the cause of the most important problem. */
  conclusions: {
    good: 'No problems.',
    unknown: 'Nothing was measured.',
    disconnected: 'They were disconnected during the call.',
    uplink: 'Their sound or video broke up for the others, because of their network or device.',
    downlink: 'They had trouble hearing or seeing the others, because of their network.',
    network: 'Sound and video were delayed, because their network was slow.',
    sender: "Their connection was fine, but someone else's sound or video broke up.",
    node: 'Sound or video broke up, because the server was overloaded.',
    relay: 'Sound or video broke up for them, because of a problem between the servers.',
  },
  remedies: {
    uplink: 'They should move closer to their Wi-Fi or use a cable, close other programs, or turn off their camera.',
    downlink: 'They should move closer to their Wi-Fi or use a cable, stop downloads, or show fewer videos.',
    network: 'They should turn off any VPN, and stop uploads and downloads.',
    sender: "The other person should check their connection. This participant doesn't need to change anything.",
    node: "Tell your administrator that the server needs more capacity. The participant can't fix this.",
    relay: "Ask your administrator to check the network between the servers. The participant can't fix this.",
  },
  technical: 'Technical details',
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
