// English texts about participants that are loaded on demand.

/** For a user who is in the call with two devices. */
export const otherDeviceText = {
  hasSound: 'Sound is on your other device.',
  takeSound: 'Use this device for sound',
};

/** Warns hosts about someone who speaks or presents without having agreed to the recording or the stream. */
export const leftOutText = {
  recording: (name: string) => `${name} isn't in the recording.`,
  stream: (name: string) => `${name} isn't in the live stream.`,
  both: (name: string) => `${name} isn't in the recording or the live stream.`,
  reason: "They haven't agreed.",
};
