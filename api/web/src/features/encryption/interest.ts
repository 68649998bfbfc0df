// Unsubscribes from videos that can't be decrypted. Pure.
import type { Interest } from '@plenary/client';

/** A browser keeps requesting keyframes for a video that it can't decode, which lowers that video's quality for everyone. */
export function withoutPeople(interest: Interest, people: readonly string[]): Interest {
  if (interest.video.mode !== 'tracks') return interest;
  const tracks = interest.video.tracks.filter(({ participant }) => !people.includes(participant));
  return { ...interest, video: { mode: 'tracks', tracks } };
}
