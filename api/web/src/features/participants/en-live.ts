// English texts about participants that are loaded on demand.

/** For a user who is in the call with two devices. */
export const otherDeviceText = {
  hasSound: 'Sound is on your other device.',
  takeSound: 'Use this device for sound',
};

/** Warns hosts about a speaker or presenter who hasn't agreed to the recording or the stream. */
export const leftOutText = {
  recording: (name: string) => `${name} isn't in the recording.`,
  stream: (name: string) => `${name} isn't in the live stream.`,
  both: (name: string) => `${name} isn't in the recording or the live stream.`,
  reason: "They haven't agreed.",
};
