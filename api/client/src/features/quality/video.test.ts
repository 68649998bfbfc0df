import { afterEach, expect, it, vi } from 'vitest';

import { cameraConstraints, cameraHeights } from './video';

afterEach(() => void vi.unstubAllGlobals());

const camera = (width: number, height: number): MediaStreamTrack =>
  ({
    getCapabilities: () => ({ width: { max: width }, height: { max: height } }),
    getSettings: () => ({}),
  }) as MediaStreamTrack;

it('offers the sizes that the camera has and the operator allows', () => {
  expect(cameraHeights(camera(3840, 2160))).toEqual([360, 720, 1080, 2160]);
  expect(cameraHeights(camera(3840, 2160), 1080)).toEqual([360, 720, 1080]);
  expect(cameraHeights(camera(1080, 1920))).toEqual([360, 720, 1080]);
  expect(cameraHeights(camera(640, 480))).toEqual([360]);
  const withoutCapabilities = { getSettings: () => ({ width: 1280, height: 720 }) } as MediaStreamTrack;
  expect(cameraHeights(withoutCapabilities)).toEqual([360, 720]);
});

it('opens at most 720p unless the user asks for more', () => {
  expect(cameraConstraints('auto')).toEqual({ width: { ideal: 1280 }, height: { ideal: 720 } });
  expect(cameraConstraints(2160, 1080)).toEqual({ width: { ideal: 1920 }, height: { ideal: 1080 } });
  vi.stubGlobal('navigator', { connection: { saveData: true } });
  expect(cameraConstraints('auto').height).toEqual({ ideal: 360 });
});
