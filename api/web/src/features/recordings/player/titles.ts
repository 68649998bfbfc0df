// The names under which the player offers a recording's videos and chapters.
import type { RecordingDetails } from '@plenary/client';

import { recordingsText } from '../en-portal';
import type { Chapter, Medium } from './media';

export function titleOfMedium({ tracks, whiteboards }: RecordingDetails, { name, kind }: Medium): string {
  const words = recordingsText.player;
  if (kind === 'composite') return words.composite;
  if (kind === 'whiteboard') return whiteboards.find((one) => one.name === name)?.whiteboard_name ?? words.whiteboard;
  const person = tracks.find((track) => track.name === name)?.participant_name ?? words.unknown;
  return kind === 'screen' ? words.screen(person) : person;
}

export function titleOfChapter({ kind, name, missing }: Chapter): string {
  const words = recordingsText.player;
  if (kind === 'gap') return recordingsText.chapters.gaps[missing ?? 'none'];
  if (kind === 'whiteboard') return name ?? words.whiteboard;
  return kind === 'screen' ? words.screen(name ?? words.unknown) : (name ?? words.unknown);
}
