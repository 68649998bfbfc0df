// English texts for reactions and raised hands.
import { formatterFor } from '../../text/format';
import { translated } from '../../text/translation';

const { number, list, plural } = formatterFor('en');

export const reactionsText = translated('reactions', {
  choose: 'React',
  names: { '👍': 'Thumbs up', '👏': 'Clap', '❤️': 'Heart', '😂': 'Laugh', '😮': 'Surprise', '🎉': 'Celebrate' },
  times: (count: number) => `× ${number(count)}`,
});

export const handsText = translated('hands', {
  title: 'Raised hands',
  raise: 'Raise hand',
  count: (hands: number) =>
    plural(hands, { one: `${number(hands)} raised hand`, other: `${number(hands)} raised hands` }),
  lower: 'Lower hand',
  lowerAll: 'Lower all hands',
  /** Announced by screen readers. */
  raised: (names: string[]) => `${list(names)} raised ${names.length === 1 ? 'a hand' : 'their hands'}`,
  /** A tile's label for a raised hand, with its position in the queue. */
  place: (place: number) => `Hand raised, number ${number(place)}`,
});
