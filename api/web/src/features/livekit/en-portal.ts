// English texts for LiveKit keys, where they differ from those for API keys.
import { translated } from '../../text/translation';

export const livekitText = translated('livekit', {
  title: 'LiveKit keys',
  intro:
    "A LiveKit key lets an application built with LiveKit's SDKs join and administer every meeting of the organisation.",
  none: 'No LiveKit keys yet',
  add: 'New LiveKit key',
  id: 'Key ID',
  autoCreate: 'Create a room when its first participant joins',
  noAutoCreate: 'Joining does not create rooms',
  secret: (name: string) => `LiveKit key for ${name}`,
  secretHint: "Copy these lines into your application's environment now. The secret won't be shown again.",
  revokeQuestion: (name: string) =>
    `The tokens of ${name} will stop working immediately, and its clients will be disconnected within five minutes.`,
});
