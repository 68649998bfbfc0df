// English texts for real-time text. Its title is among the texts of captions, since the call's menu needs it.

export const realTimeText = {
  hint: 'Everyone sees your text as you type it. It is recorded like speech.',
  empty: 'What people type instead of speaking appears here.',
  field: 'Type instead of speaking',
  finish: 'Finish line',
  close: 'Hide real-time text',
  mayNotType: 'You can type when you may unmute.',
  notSent: "Your line wasn't finished.",
  tooLong: 'That text is too long, so none of it was sent.',
  pasteLess: 'Paste it in smaller parts.',
  /** Announces a finished line to screen readers. */
  typed: (name: string, words: string) => `${name} typed: ${words}`,
};
