// English texts for reactions and raised hands.
import { counted, list, number } from '../../text/english';
import { translated } from '../../text/translation';

export const reactionsText = translated('reactions', {
  choose: 'React',
  names: { '👍': 'Thumbs up', '👏': 'Clap', '❤️': 'Heart', '😂': 'Laugh', '😮': 'Surprise', '🎉': 'Celebrate' },
  times: (count: number) => `× ${number(count)}`,
});

export const handsText = translated('hands', {
  title: 'Raised hands',
  raise: 'Raise hand',
  count: (hands: number) => counted(hands, 'raised hand'),
  lower: 'Lower hand',
  lowerAll: 'Lower all hands',
  /** Announced by screen readers. */
  raised: (names: string[]) => `${list(names)} raised ${names.length === 1 ? 'a hand' : 'their hands'}`,
  /** A tile's label for a raised hand, with its position in the queue. */
  place: (place: number) => `Hand raised, number ${number(place)}`,
});
