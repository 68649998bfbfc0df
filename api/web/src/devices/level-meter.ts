// Measures the level of a microphone, even while it is muted: a clone of its track stays enabled.
import { onNextInteraction } from '@plenary/client';

import { audioLevel, withDecay } from './audio-level';

/**
 * Calls `show` with the level (0 to 1) about 15 times a second, until the returned function is called. Does nothing
 * where the browser can't analyse the track.
 */
export function measureLevel(track: MediaStreamTrack, show: (level: number) => void): () => void {
  const clone = track.clone();
  clone.enabled = true;
  const graph = createAnalyser(clone);
  if (graph === undefined) {
    clone.stop();
    return () => undefined;
  }
  const { context, analyser } = graph;
  const samples = new Float32Array(analyser.fftSize);
  let shown = 0;
  let last = performance.now();
  const timer = setInterval(() => {
    analyser.getFloatTimeDomainData(samples);
    const now = performance.now();
    shown = withDecay(shown, audioLevel(samples), now - last);
    last = now;
    show(shown);
  }, 66);
  // Autoplay policies also suspend audio contexts, so resume at the next user interaction.
  const cancelResume = context.state === 'suspended' ? onNextInteraction(() => void context.resume()) : undefined;
  return () => {
    clearInterval(timer);
    cancelResume?.();
    clone.stop();
    void context.close();
  };
}

function createAnalyser(track: MediaStreamTrack): { context: AudioContext; analyser: AnalyserNode } | undefined {
  let context: AudioContext | undefined;
  try {
    context = new AudioContext();
    const analyser = context.createAnalyser();
    analyser.fftSize = 1024;
    // Older versions of Firefox throw when the microphone's sample rate differs from that of the context.
    context.createMediaStreamSource(new MediaStream([track])).connect(analyser);
    return { context, analyser };
  } catch {
    void context?.close();
    return undefined;
  }
}
