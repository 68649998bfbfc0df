// English texts for people who come through another application.
import { translated } from '../../text/translation';

export const embeddingText = translated('embedding', {
  back: 'Back to the application',
  notOpened: "Can't open this meeting",
  devicesOff: 'Your microphone and camera are off after the reload',
});
