import { describe, expect, it } from 'vitest';

import { Governor, type EffectQuality } from './governor';

/** A camera and an effect on a virtual clock. */
class Device {
  readonly governor = new Governor();
  /** The frame size at each change of quality, with the time in seconds. */
  readonly changes: [seconds: number, size: number][] = [];
  #now = 0;

  /** Returns the frames per second that got through. A frame that arrives while the effect is busy is lost. */
  run(seconds: number, frameMs: (quality: EffectQuality) => number, cameraRate = 30): number {
    const { governor } = this;
    let [frames, busyUntil] = [0, 0];
    for (let tick = 0; tick < seconds * cameraRate; tick++) {
      this.#now += 1000 / cameraRate;
      const arrival = this.#now + (tick % 2 === 0 ? -4 : 4);
      if (this.#now + 1000 / cameraRate < busyUntil) continue;
      const start = Math.max(arrival, busyUntil);
      if (!governor.admits(start)) continue;
      const { quality } = governor;
      busyUntil = start + frameMs(quality);
      governor.record(start, busyUntil);
      if (governor.quality !== quality) this.changes.push([Math.round(busyUntil / 1000), governor.quality.size]);
      frames++;
    }
    return frames / seconds;
  }
}

describe('the quality of a background effect', () => {
  it('stays the best on a fast device, and reports the frame time', () => {
    const device = new Device();
    expect(device.run(60, () => 15)).toBe(30);
    expect(device.changes).toEqual([]);
    expect(device.governor.frameMs).toBeCloseTo(15);
  });

  it('takes only 30 frames per second from a faster camera', () => {
    expect(new Device().run(60, () => 5, 60)).toBeCloseTo(30, 0);
  });

  it('ignores the warm-up of the model', () => {
    const device = new Device();
    let count = 0;
    device.run(20, () => (count++ === 0 ? 3000 : 10));
    expect(device.changes).toEqual([]);
  });

  it('goes down within seconds, and only as far as needed', () => {
    const device = new Device();
    device.run(10, () => 40);
    expect(device.changes).toEqual([
      [2, 720],
      [4, 540],
    ]);
    expect(device.run(60, () => 40)).toBeCloseTo(15, 0);
    expect(device.governor).toMatchObject({ isReduced: true, isOverloaded: false });
  });

  it('reports an overload at the lowest quality, keeps going, and recovers completely', () => {
    const device = new Device();
    device.run(15, () => 250);
    expect(device.governor).toMatchObject({ isOverloaded: true, quality: { size: 270, frameRate: 5 } });
    expect(device.run(10, () => 250)).toBeCloseTo(4, 0);
    device.run(50, () => 8);
    expect(device.governor).toMatchObject({ isReduced: false, isOverloaded: false });
  });

  it('tries less and less often a quality that proves too much', () => {
    const device = new Device();
    device.run(500, ({ size }) => (size > 720 ? 30 : 8));
    const tries = device.changes.filter(([, size]) => size > 720).map(([seconds]) => seconds);
    const pauses = tries.slice(1).map((seconds, index) => Math.round((seconds - (tries[index] ?? 0)) / 10) * 10);
    expect(pauses).toEqual([20, 40, 80, 160, 160]);
  });
});
