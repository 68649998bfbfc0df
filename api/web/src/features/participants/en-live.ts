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

/** Tells screen readers what others see happen in the room. */
export const roomNewsText = {
  notesShown: 'The notes are on the stage.',
  notesHidden: 'The notes are no longer on the stage.',
  sharing: (name: string) => `${name} is sharing their screen.`,
  notSharing: (name: string) => `${name} stopped sharing their screen.`,
  resumed: 'The meeting continues.',
  reconnected: "You're connected again.",
  pollOpened: (question: string) => `New poll: ${question}`,
  pollClosed: (question: string) => `Poll closed: ${question}`,
  pollResults: (question: string) => `Poll results are available: ${question}`,
  answered: (question: string, answer: string) => `Answer to your question “${question}”: ${answer}`,
};
