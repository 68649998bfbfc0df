// Plays short sounds through the chosen speaker.
import { playOnSpeaker, speakerElement } from '@plenary/client';

/** A tone's start in seconds, and its pitch in Hz. */
export type Tone = readonly [start: number, pitch: number];

const VOLUME = 0.2;
/** Silence before and after the tones, in seconds. A speaker takes a moment to start, and plays with a delay. */
const MARGIN_S = 0.25;

/** Plays tones that each last `length` seconds. Browsers allow this once the user has clicked on the page. */
export async function playTones(tones: readonly Tone[], length: number): Promise<void> {
  const context = new AudioContext();
  // Only Chromium can direct an audio context to a speaker, so an element plays its output.
  const output = context.createMediaStreamDestination();
  const stop = playOnSpeaker(speakerElement(), output.stream);
  const played = tones.map(([delay, frequency]) => {
    const start = context.currentTime + MARGIN_S + delay;
    const [tone, volume] = [new OscillatorNode(context, { frequency }), context.createGain()];
    // Fading out avoids a click at the end.
    volume.gain.setValueAtTime(VOLUME, start);
    volume.gain.exponentialRampToValueAtTime(0.001, start + length);
    volume.gain.setValueAtTime(0, start + length);
    tone.connect(volume).connect(output);
    tone.start(start);
    tone.stop(start + length + MARGIN_S);
    return new Promise((resolve) => (tone.onended = resolve));
  });
  await Promise.all([context.resume(), ...played]);
  stop();
  await context.close();
}
