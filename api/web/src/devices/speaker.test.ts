// The choice of a speaker in a browser that, like Safari, changes an element's speaker only during a click.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

let isClicking = false;
let page: EventTarget;

class FakeAudio extends EventTarget {
  sinkId = '';
  async play(): Promise<void> {
    // Playback is always allowed.
  }
  async setSinkId(id: string): Promise<void> {
    if (id !== this.sinkId && !isClicking) throw new DOMException('A user gesture is required', 'NotAllowedError');
    this.sinkId = id;
  }
}

function click<T>(handler?: () => T): T | undefined {
  isClicking = true;
  const result = handler?.();
  page.dispatchEvent(new Event('click'));
  isClicking = false;
  return result;
}

const STREAM = {} as MediaStream;
const DEVICES = ['laptop', 'headset'].map((deviceId) => ({ kind: 'audiooutput', deviceId }) as MediaDeviceInfo);

/** Loads the modules anew, since they keep the page's speaker. */
async function load(): Promise<typeof import('@plenary/client') & typeof import('./speaker.svelte')> {
  vi.resetModules();
  return { ...(await import('@plenary/client')), ...(await import('./speaker.svelte')) };
}

beforeEach(() => {
  page = new EventTarget();
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page));
  vi.stubGlobal('HTMLMediaElement', FakeAudio);
  vi.stubGlobal('Audio', FakeAudio);
});

afterEach(() => vi.unstubAllGlobals());

it('plays slots that appear after the click through the chosen speaker, also after many moves', async () => {
  const { playOnSpeaker, setSpeaker, speakerElement } = await load();
  await click(() => setSpeaker('headset'));
  const connect = (): { element: HTMLAudioElement; stop: () => void }[] =>
    [0, 1, 2].map(() => {
      const element = speakerElement();
      return { element, stop: playOnSpeaker(element, STREAM) };
    });
  let slots = connect();
  for (let move = 0; move < 5; move += 1) {
    const next = connect();
    const elements = new Set([...slots, ...next].map(({ element }) => element));
    expect([...elements].map(({ sinkId }) => sinkId)).toEqual(Array(6).fill('headset'));
    for (const { stop } of slots) stop();
    slots = next;
  }
});

it("gives an application's own element the speaker at the next click", async () => {
  const { playOnSpeaker, setSpeaker } = await load();
  await click(() => setSpeaker('headset'));
  const element = new Audio();
  playOnSpeaker(element, STREAM);
  await Promise.resolve();
  expect(element.sinkId).toBe('');
  click();
  expect(element.sinkId).toBe('headset');
});

it('applies a stored choice at the first click, and shows the default speaker until then', async () => {
  const { Speaker, speakerElement } = await load();
  const speaker = new Speaker();
  speaker.chosen = 'headset';
  await speaker.update(DEVICES);
  expect([speaker.selected?.deviceId, speakerElement().sinkId]).toEqual(['laptop', '']);
  click();
  expect([speaker.selected?.deviceId, speakerElement().sinkId]).toEqual(['headset', 'headset']);
});
