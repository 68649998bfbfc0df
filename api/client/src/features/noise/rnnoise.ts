// Runs RNNoise in an AudioWorklet. The package's other model, GTCRN, removes more keyboard noise, but needs four times
// the CPU time.
import { loadRnnoise, RnnoiseWorkletNode } from '@sapphi-red/web-noise-suppressor';
import url from '@sapphi-red/web-noise-suppressor/rnnoise.wasm?url';
import simdUrl from '@sapphi-red/web-noise-suppressor/rnnoise_simd.wasm?url';
import workletUrl from '@sapphi-red/web-noise-suppressor/rnnoiseWorklet.js?url';

import type { ProcessedTrack } from '../../media/devices';
import type { NoiseFailure } from './noise';
import { watchContext } from './watchdog';

/** The only sample rate that RNNoise supports, in Hz. */
const SAMPLE_RATE = 48_000;
/** Mixes a stereo microphone down, since some carry the voice in only one channel. */
const MONO = { channelCount: 1, channelCountMode: 'explicit' } as const;

export async function startRnnoise(
  microphone: MediaStreamTrack,
  onFailure: (failure: NoiseFailure) => void,
): Promise<ProcessedTrack> {
  const context = new AudioContext({ sampleRate: SAMPLE_RATE });
  let input: MediaStreamTrack | undefined;
  try {
    const [wasmBinary] = await Promise.all([loadRnnoise({ url, simdUrl }), context.audioWorklet.addModule(workletUrl)]);
    // The worklet stays silent without an error if it can't compile the model, so find that out here.
    await WebAssembly.compile(wasmBinary);
    const suppressor = Object.assign(new RnnoiseWorkletNode(context, { maxChannels: 1, wasmBinary }), MONO);
    const output = new MediaStreamAudioDestinationNode(context, MONO);
    const [track] = output.stream.getAudioTracks();
    if (track === undefined) throw new Error('the audio graph has no output track');
    // The microphone's own track may be muted, and must stay so while a connection still sends it.
    input = Object.assign(microphone.clone(), { enabled: true });
    context
      .createMediaStreamSource(new MediaStream([input]))
      .connect(suppressor)
      .connect(output);
    suppressor.onprocessorerror = () => onFailure('stopped');
    const stopWatching = watchContext(context, onFailure);
    const stop = (): void => {
      stopWatching();
      suppressor.onprocessorerror = null;
      input?.stop();
      track.stop();
      if (context.state !== 'closed') void context.close();
    };
    return { track, stop };
  } catch (error) {
    input?.stop();
    void context.close();
    throw error;
  }
}
