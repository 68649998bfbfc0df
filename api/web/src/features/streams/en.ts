// The texts that every call needs. The others are in `en-live.ts`.
import { translated } from '../../text/translation';

export const streamsText = translated('streams', {
  title: 'Live stream',
  live: 'LIVE',
});
