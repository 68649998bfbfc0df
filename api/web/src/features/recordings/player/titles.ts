// The names under which the player offers a recording's videos and chapters.
import type { RecordingDetails } from '@plenary/client';

import { recordingsText } from '../en-portal';
import type { Chapter } from './chapters';
import type { Medium } from './media';

export function titleOfTrack({ tracks }: RecordingDetails, { name, kind }: Medium): string {
  const words = recordingsText.player;
  const person = tracks.find((track) => track.name === name)?.participant_name ?? words.unknown;
  return kind === 'screen' ? words.screen(person) : person;
}

export function titleOfChapter({ kind, name, missing, page = 0 }: Chapter): string {
  const { player: words, chapters } = recordingsText;
  if (kind === 'gap') return chapters.gaps[missing ?? 'none'];
  if (kind === 'cut') return chapters.cut;
  if (kind === 'slide') return name || chapters.slide(page);
  if (kind === 'whiteboard') return name ?? words.whiteboard;
  return kind === 'screen' ? words.screen(name ?? words.unknown) : (name ?? words.unknown);
}
