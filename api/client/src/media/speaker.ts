// The audio output device. A page has one, because Chromium mixes all received audio before playing it.
import { playStream } from './autoplay';

/** Firefox lists only some speakers, and offers the others in a prompt of its own. */
type Prompting = MediaDevices & { selectAudioOutput?: () => Promise<MediaDeviceInfo> };

const playing = new Set<HTMLMediaElement>();
let speaker = '';

/** Whether the browser can play through another speaker than the default one. Most phones can't. */
export function canChooseSpeaker(): boolean {
  return 'HTMLMediaElement' in globalThis && 'setSinkId' in HTMLMediaElement.prototype;
}

/** Whether the browser has its own prompt for choosing a speaker. */
export function canPromptForSpeaker(): boolean {
  return canChooseSpeaker() && (navigator.mediaDevices as Prompting | undefined)?.selectAudioOutput !== undefined;
}

/** Shows that prompt, which needs a click. Returns undefined if the user cancels. */
export async function promptForSpeaker(): Promise<MediaDeviceInfo | undefined> {
  return (navigator.mediaDevices as Prompting).selectAudioOutput?.().catch(() => undefined);
}

/**
 * Chooses the speaker for `Meeting.playAudio` and `playOnSpeaker`, by its device id or '' for the default one. If the
 * browser refuses the device, this uses the default one and throws the browser's error.
 */
export async function setSpeaker(id: string): Promise<void> {
  speaker = id;
  try {
    // The extra element checks the device even while nothing is playing.
    await Promise.all([new Audio(), ...playing].map((element) => element.setSinkId(id)));
  } catch (error) {
    // A later choice has replaced this one.
    if (speaker !== id) return;
    if (id !== '') await setSpeaker('');
    throw error;
  }
}

/** Like `playStream`, through the chosen speaker. */
export function playOnSpeaker(element: HTMLMediaElement, stream: MediaStream): () => void {
  playing.add(element);
  // If the speaker has just been unplugged, the element keeps the default one.
  if (speaker !== '') element.setSinkId(speaker).catch(() => undefined);
  const stop = playStream(element, stream);
  return () => {
    playing.delete(element);
    stop();
  };
}
