import { expect, it } from 'vitest';

import { applyLayerRequest, DEFAULT_CONTENT, initialEncodings, layersOf, type Content } from './encodings';

const sized = (width: number, height: number, more: Partial<Content> = {}): Content => ({
  ...DEFAULT_CONTENT,
  width,
  height,
  ...more,
});

const describeLayers = (width: number, height: number, maxLayers = 3, maxHeight = 2160): string[] =>
  layersOf('camera', sized(width, height, { maxHeight }), maxLayers).map(
    ({ scaleResolutionDownBy: scale = 1, maxBitrate }) =>
      `${String(width / scale)}×${String(height / scale)} ${String(Math.round(maxBitrate / 1000))}`,
  );

it('chooses layers and bitrates by the size of the camera, in any orientation', () => {
  expect(describeLayers(1280, 720)).toEqual(['320×180 150', '640×360 700', '1280×720 2500']);
  expect(describeLayers(720, 1280)).toEqual(['180×320 150', '360×640 700', '720×1280 2500']);
  expect(describeLayers(1920, 1080)).toEqual(['480×270 379', '960×540 1450', '1920×1080 4500']);
  expect(describeLayers(3840, 2160)).toEqual(['480×270 379', '1280×720 2500', '3840×2160 12000']);
  expect(describeLayers(640, 480)).toEqual(['320×240 211', '640×480 900']);
  expect(describeLayers(360, 640)).toEqual(['180×320 150', '360×640 700']);
  expect(describeLayers(320, 180)).toEqual(['320×180 300']);
  expect(describeLayers(640, 480, 1), 'with SVC, or without simulcast').toEqual(['640×480 900']);
});

it("scales cameras and screens down to the operator's limit", () => {
  expect(describeLayers(3840, 2160, 3, 720)).toEqual(['320×180 150', '640×360 700', '1280×720 2500']);
  expect(describeLayers(720, 1280, 3, 360)).toEqual(['180×320 150', '360×640 700']);
  expect(layersOf('screen', sized(3840, 2160, { maxHeight: 1080 }), 1)).toMatchObject([
    { scaleResolutionDownBy: 2, maxBitrate: 2_500_000 },
  ]);
});

it('gives music more bandwidth than speech', () => {
  const bitrate = (hint: string): unknown => layersOf('microphone', { ...DEFAULT_CONTENT, hint }, 1);
  expect(['', 'music'].map(bitrate)).toEqual([[{ maxBitrate: 24_000 }], [{ maxBitrate: 128_000 }]]);
});

it('starts without the third layer, and without those that the camera is too small for', () => {
  const active = (content: Content): unknown[] =>
    initialEncodings('camera', content).map((encoding) => encoding.active);
  expect(active(sized(1280, 720))).toEqual([true, true, false]);
  expect(active(sized(320, 180))).toEqual([true, false, false]);
});

it('disables layers that were not requested, and limits the others', () => {
  const layers = [{ maxBitrate: 150 }, { maxBitrate: 2500 }];
  const encodings: RTCRtpEncodingParameters[] = [{ rid: 'l' }, { rid: 'h' }];
  applyLayerRequest(encodings, layers, { rids: ['h'], bitrates: [700] });
  expect(encodings).toEqual([
    { rid: 'l', active: false, maxBitrate: 150 },
    { rid: 'h', active: true, maxBitrate: 700 },
  ]);
  applyLayerRequest(encodings, layers, { rids: ['l', 'h'], bitrates: [0, 4000] });
  expect(encodings.map(({ active, maxBitrate }) => [active, maxBitrate])).toEqual([
    [true, 150],
    [true, 2500],
  ]);
});

it('sends the full size in place of a requested layer that the camera is too small for', () => {
  const encodings = initialEncodings('camera', sized(1280, 720));
  applyLayerRequest(encodings, layersOf('camera', sized(640, 480), 3), { rids: ['l', 'h'], bitrates: [] });
  expect(encodings.map(({ active, scaleResolutionDownBy }) => [active, scaleResolutionDownBy])).toEqual([
    [true, 2],
    [true, 1],
    [false, 1],
  ]);
});

it('keeps a source without simulcast enabled', () => {
  const encodings: RTCRtpEncodingParameters[] = [{ active: true }];
  applyLayerRequest(encodings, [{ maxBitrate: 2500 }], { rids: [], bitrates: [600] });
  expect(encodings).toEqual([{ active: true, maxBitrate: 600 }]);
  applyLayerRequest(encodings, layersOf('camera', sized(1280, 720), 1), { rids: [], bitrates: [0] });
  expect(encodings[0]?.maxBitrate, 'the default of the largest layer').toBe(2_500_000);
});
