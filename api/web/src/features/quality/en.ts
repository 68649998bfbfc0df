// The texts about video sizes, weak connections and statistics.
import { list, number, percent } from '../../text/english';
import { translated } from '../../text/translation';

export const videoQualityText = translated('videoQuality', {
  label: 'Video quality you send',
  choices: {
    auto: 'Automatic (recommended)',
    360: 'Data saver (360p)',
    720: 'High definition (720p)',
    1080: 'Full HD (1080p)',
    2160: 'Ultra HD (4K)',
  },
  hint: 'Your video gets smaller by itself when your connection or your device needs it.',
  largeHint: 'This size needs a fast connection and a powerful device, and uses more battery.',
  cameraOff: 'Turn on your camera to see the sizes that it offers.',
  /** `height` is a number of lines, as in "1080p". */
  limited: (height: number) => `This server allows up to ${String(height)}p.`,
  screenContent: 'Optimise your shared screen for',
  screenContents: { text: 'Sharp text', motion: 'Smooth motion' },
});

export const weakConnectionText = translated('weakConnection', {
  other: {
    uplink: (name: string) => `${name} has a weak connection. You may not hear or see them well.`,
    downlink: (name: string) => `${name} has a weak connection. They may not hear or see you well.`,
    both: (name: string) => `${name} has a weak connection. You may not hear or see each other well.`,
    delay: (name: string) => `${name} has a slow connection. They hear you with a delay.`,
  },
  own: {
    uplink: 'Your connection is weak. Others may not hear or see you well.',
    downlink: 'Your connection is weak. You may not hear or see others well.',
    both: 'Your connection is weak. Sound and video may break up in both directions.',
    delay: 'Your connection is slow. Sound arrives with a delay.',
  },
  advice: {
    uplink: 'Move closer to your Wi-Fi router, or turn off your camera.',
    downlink: 'Move closer to your Wi-Fi router, or pause downloads.',
    both: 'Move closer to your Wi-Fi router, or try another network.',
    delay: 'Pause uploads and downloads, or turn off your VPN.',
  },
});

export const statisticsText = translated('statistics', {
  title: 'Connection details',
  verdicts: {
    serverBusy: {
      title: 'The server is busy.',
      advice: 'Videos may lose quality or pause for a while. Sound continues.',
    },
    measuring: { title: 'Measuring your connection…', advice: 'This takes a few seconds.' },
    disconnected: { title: 'Sound and video are not connected.', advice: 'The call keeps trying to connect.' },
    good: { title: 'Your connection is good.', advice: 'There is nothing you need to do.' },
    cpu: {
      title: 'Your connection is good, but your device is busy.',
      advice: 'Close other apps and tabs, turn off your background, or choose a lower video quality.',
    },
    bandwidth: {
      title: 'Your connection is stable, but your upload speed limits your video.',
      advice: 'This is normal just after you join. If it lasts, pause other uploads or use a cable.',
    },
    paused: {
      title: 'Your download speed is too low for all videos.',
      advice: 'Pause downloads, or move closer to your Wi-Fi router. Videos return by themselves.',
    },
  },
  others: 'Other people',
  sent: 'You send',
  received: 'You receive',
  nothing: 'Nothing right now.',
  sources: { microphone: 'Microphone', camera: 'Camera', screen: 'Screen', screen_audio: 'Screen sound' },
  sourcesOf: {
    microphone: (name: string) => `${name}'s voice`,
    camera: (name: string) => `${name}'s camera`,
    screen: (name: string) => `${name}'s screen`,
    screen_audio: (name: string) => `${name}'s screen sound`,
  },
  /** The size, frame rate and bitrate of a track. */
  measures: (parts: readonly string[]) => list(parts),
  size: (width: number, height: number) => `${String(width)} × ${String(height)}`,
  frameRate: (frames: number) => `${number(frames)} fps`,
  kilobits: (rate: number) => `${number(rate)} kbit/s`,
  megabits: (rate: number) => `${number(rate)} Mbit/s`,
  milliseconds: (time: number) => `${number(time)} ms`,
  percent: (share: number) => percent(share),
  network: 'Network',
  path: 'Route to the server',
  paths: { udp: 'Direct (UDP)', tcp: 'Direct, on a slower fallback (TCP)', turn: 'Through a relay (TURN)' },
  roundTrip: 'Delay, there and back',
  sentLoss: 'Data lost when sending',
  receivedLoss: 'Data lost when receiving',
  available: 'Estimated upload speed',
  limit: 'Your video is limited by',
  limits: { cpu: 'Your busy device', bandwidth: 'Your upload speed', none: 'Nothing' },
  download: 'Download support file',
  downloadHint:
    "The file holds these numbers, your browser's version, the IDs of this meeting and of your connection, and a log of connection events. It holds no names, messages, passwords, keys or IP addresses.",
});
