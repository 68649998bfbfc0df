// English texts for the administration's list of live streams.
import { translated } from '../../text/translation';

export const allStreamsText = translated('allStreams', {
  title: 'Live streams',
  intro: 'The meetings of your organisation that are being streamed now.',
  none: 'No stream is running',
  meeting: 'Meeting',
  startedBy: 'Started by',
  destinations: 'Destinations',
  link: 'Watch link',
  stop: 'Stop stream',
  stopEffect: 'The stream stops for all viewers and destinations. The meeting continues.',
  revokeLink: 'Revoke link',
  revokeEffect: 'The watch link stops working. Other destinations still receive the stream.',
});
