// The English messages for a browser in which people have joined the meeting before.

export const returning = {
  title: 'Have you been here before?',
  hint: 'This meeting was joined in this browser. Continue to keep your role, votes, messages and recordings.',
  continueAs: (name: string) => `Continue as ${name}`,
  joinAsOther: 'Join as someone else',
  other: "I'm someone else",
  withAccount: 'Use your account',
  forget: (name: string) => `Forget ${name} in this browser`,
  forgetMe: 'Forget me in this browser',
  forgetQuestion: 'Without an account, this browser is the only way back to the role and the recordings.',
  forgetConfirm: 'Forget',
};
