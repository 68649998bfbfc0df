// The sound that hosts hear when someone enters the waiting room.
import { playTones, type Tone } from '../../devices/tones';

const TONES: Tone[] = [
  [0, 660],
  [0.18, 880],
];
const LENGTH_S = 0.16;

export function playKnock(): void {
  void playTones(TONES, LENGTH_S);
}
