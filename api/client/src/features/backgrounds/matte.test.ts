import { describe, expect, it } from 'vitest';

import { Matte } from './matte';

const [WIDTH, HEIGHT] = [32, 8];
const RED = [255, 0, 0, 255];
const BLUE = [0, 0, 255, 255];

/** An image in which all rows are equal. */
const columns = (width: number, height: number, pixel: (x: number) => number[]): number[] =>
  Array.from({ length: width * height }, (_, index) => pixel(index % width)).flat();
const pictureOf = (pixel: (x: number) => number[]): Uint8ClampedArray =>
  Uint8ClampedArray.from(columns(WIDTH * 2, HEIGHT * 2, pixel));
const firstRow = (pixels: Uint8ClampedArray, width: number, channel: number): number[] =>
  Array.from({ length: width }, (_, x) => pixels[x * 4 + channel] ?? NaN);

/** Gives a frame and its mask to `matte`, and returns the opacities of a row. */
function opacities(matte: Matte, picture: Uint8ClampedArray, probability: (x: number) => number): number[] {
  matte.shrink(picture);
  matte.update(Float32Array.from(columns(WIDTH, HEIGHT, (x) => [probability(x)])));
  const target = new Uint8ClampedArray(picture.length);
  matte.writeOpacity(picture, target);
  return firstRow(target, WIDTH * 2, 3);
}

/** A red person on the left half, in a blue room. */
const PERSON = pictureOf((x) => (x < WIDTH ? RED : BLUE));
/** The model's edge is soft. */
const softEdge = (x: number): number => Math.min(1, Math.max(0, 0.5 - (x - 15.5) / 2));

describe('the matte', () => {
  it('moves a soft edge to the edge in the picture', () => {
    const row = opacities(new Matte(WIDTH, HEIGHT), PERSON, softEdge);
    expect(row).toEqual(columns(WIDTH * 2, 1, (x) => [x < WIDTH ? 255 : 0]));
  });

  it('feathers the edge where the picture has none', () => {
    const row = opacities(
      new Matte(WIDTH, HEIGHT),
      pictureOf(() => RED),
      softEdge,
    );
    expect(row.filter((opacity) => opacity > 0 && opacity < 255).length).toBeGreaterThanOrEqual(2);
  });

  it('damps flicker, but hides at once what a person has uncovered', () => {
    const [matte, fresh] = [new Matte(WIDTH, HEIGHT), new Matte(WIDTH, HEIGHT)];
    const [before = 0] = opacities(matte, PERSON, () => 0.55);
    const [[damped = 0], [undamped = 0]] = [opacities(matte, PERSON, () => 0.65), opacities(fresh, PERSON, () => 0.65)];
    expect(damped - before).toBeLessThan((undamped - before) / 2);
    opacities(matte, PERSON, () => 1);
    expect(Math.max(...opacities(matte, PERSON, () => 0))).toBe(0);
  });
});

describe('the blur', () => {
  function blurred(picture: Uint8ClampedArray, probability: (x: number) => number): Uint8ClampedArray {
    const matte = new Matte(WIDTH, HEIGHT);
    opacities(matte, picture, probability);
    const target = new Uint8ClampedArray(WIDTH * HEIGHT * 4);
    matte.writeBlur(2, 2, target);
    return target;
  }

  it('removes detail, and is opaque up to the borders', () => {
    const stripes = blurred(
      pictureOf((x) => (x % 4 < 2 ? RED : BLUE)),
      () => 0,
    );
    for (const red of firstRow(stripes, WIDTH, 0)) expect(Math.abs(red - 127)).toBeLessThan(32);
    expect(new Set(firstRow(stripes, WIDTH, 3))).toEqual(new Set([255]));
  });

  it('has no halo in the colours of the person', () => {
    expect(Math.max(...firstRow(blurred(PERSON, softEdge), WIDTH, 0).slice(WIDTH / 2))).toBeLessThan(2);
  });
});
