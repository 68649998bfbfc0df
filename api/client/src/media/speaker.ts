// The audio output device. A page has one, because Chromium mixes all received audio before playing it.
import { onNextInteraction, playStream } from './autoplay';

/** Firefox lists only some speakers, and offers the others in a prompt of its own. */
type Prompting = MediaDevices & { selectAudioOutput?: () => Promise<MediaDeviceInfo> };

/** Enough elements for three audio slots, three more while a call moves to another node, and a sound effect. */
const POOL_SIZE = 7;

/** Safari changes an element's speaker only during a click, so `setSpeaker` prepares elements for later use. */
const pool: HTMLAudioElement[] = [];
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
  while (pool.length < POOL_SIZE) pool.push(new Audio());
  try {
    await Promise.all([...new Set([...pool, ...playing])].map((element) => element.setSinkId(id)));
  } catch (error) {
    // A later choice has replaced this one.
    if (speaker !== id) return;
    if (id !== '') await setSpeaker('');
    throw error;
  }
}

/** An idle audio element that already has the chosen speaker, if there is one. Pass it to `playOnSpeaker` immediately. */
export function speakerElement(): HTMLAudioElement {
  const element = pool.find((one) => !playing.has(one)) ?? new Audio();
  element.muted = false;
  return element;
}

/** Like `playStream`, through the chosen speaker. In Safari, only a `speakerElement()` has it before the next click. */
export function playOnSpeaker(element: HTMLMediaElement, stream: MediaStream): () => void {
  playing.add(element);
  const route = (): void => {
    if (!playing.has(element) || speaker === '' || element.sinkId === speaker) return;
    // Safari needs a click. If the speaker has just been unplugged, the element keeps the default one.
    element.setSinkId(speaker).catch(() => onNextInteraction(route));
  };
  route();
  const stop = playStream(element, stream);
  return () => {
    playing.delete(element);
    stop();
  };
}
