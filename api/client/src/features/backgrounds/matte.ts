// Turns the model's coarse mask into a matte (the person's opacity) and a blurred background. This is arithmetic on small
// images, because Safari's canvas has no filters.

/** The share of the previous mask that remains where nothing moves. It keeps edges from flickering. */
const PERSISTENCE = 0.7;
/** The probabilities between which the person fades in. Their middle is above 0.5, so no rim of the room remains. */
const FEATHER = { from: 0.4, to: 0.8 };
/** How many pixels of the mask an edge can move to meet an edge of the picture. */
const REACH = 2;
/** The squared distance of two colours (channels from 0 to 1) at which a neighbour counts a quarter. */
const COLOUR_TOLERANCE = 0.02;
/** The weight of the person in the blur. It is above 0 only so that pixels far inside the person have a colour. */
const PERSON_WEIGHT = 0.001;

/** Reads an index that is known to be in range. */
const at = (values: Float32Array, index: number): number => values[index] as number;
const byteAt = (values: Uint8ClampedArray, index: number): number => values[index] as number;

/** Holds the buffers for one mask size. A `picture` is RGBA, with twice the mask's width and height. */
export class Matte {
  readonly #colours: Float32Array<ArrayBuffer>;
  readonly #sums: Float32Array;
  readonly #transposed: Float32Array;
  #mask: Float32Array = new Float32Array();

  constructor(
    readonly width: number,
    readonly height: number,
  ) {
    this.#colours = new Float32Array(width * height * 3);
    this.#sums = new Float32Array(width * height * 4);
    this.#transposed = new Float32Array(width * height * 4);
  }

  /** Starts a frame. Returns the model's input: the picture at half its size. */
  shrink(picture: Uint8ClampedArray): Float32Array<ArrayBuffer> {
    const { width, height } = this;
    const [colours, row] = [this.#colours, width * 8];
    for (let y = 0, to = 0; y < height; y++) {
      for (let x = 0; x < width; x++) {
        for (let from = y * 2 * row + x * 8, end = from + 3; from < end; from++) {
          const upper = byteAt(picture, from) + byteAt(picture, from + 4);
          colours[to++] = (upper + byteAt(picture, from + row) + byteAt(picture, from + row + 4)) / (4 * 255);
        }
      }
    }
    return colours;
  }

  /** Takes over the model's output. Small changes are smoothed over time. Large ones are movement, and apply at once. */
  update(mask: Float32Array): void {
    const previous = this.#mask;
    for (let index = 0; index < previous.length; index++) {
      const change = at(previous, index) - at(mask, index);
      mask[index] = at(mask, index) + change * PERSISTENCE * (1 - Math.abs(change)) ** 2;
    }
    this.#mask = mask;
  }

  /** Writes the person's opacity into the alpha channel of `target`, which has the size of `picture`. */
  writeOpacity(picture: Uint8ClampedArray, target: Uint8ClampedArray): void {
    const { width, height } = this;
    for (let y = 0; y < height; y++) {
      for (let x = 0; x < width; x++) {
        const plain = this.#plainOpacity(x, y);
        if (plain !== undefined) {
          const upper = y * width * 16 + x * 8 + 3;
          const lower = upper + width * 8;
          target[upper] = target[upper + 4] = target[lower] = target[lower + 4] = plain;
          continue;
        }
        for (let corner = 0; corner < 4; corner++) {
          const pixel = ((y * 2 + (corner >> 1)) * width * 2 + x * 2 + (corner & 1)) * 4;
          target[pixel + 3] = feather(this.#refine(x, y, corner, picture, pixel));
        }
      }
    }
  }

  /**
   * Writes the blurred frame into `target`, which is RGBA of the mask's size. The person is left out of the blur,
   * because their colours would form a halo.
   */
  writeBlur(radiusX: number, radiusY: number, target: Uint8ClampedArray): void {
    const [colours, mask, sums] = [this.#colours, this.#mask, this.#sums];
    for (let index = 0; index < mask.length; index++) {
      const weight = Math.max(PERSON_WEIGHT, 1 - at(mask, index) / FEATHER.from);
      for (let channel = 0; channel < 3; channel++)
        sums[index * 4 + channel] = at(colours, index * 3 + channel) * weight;
      sums[index * 4 + 3] = weight;
    }
    // Two box blurs in each direction are close to a Gaussian blur.
    for (let pass = 0; pass < 2; pass++) {
      sumRows(sums, this.#transposed, this.width, this.height, radiusX);
      sumRows(this.#transposed, sums, this.height, this.width, radiusY);
    }
    for (let pixel = 0; pixel < sums.length; pixel += 4) {
      const scale = 255 / at(sums, pixel + 3);
      for (let index = pixel; index < pixel + 4; index++) target[index] = at(sums, index) * scale;
    }
  }

  /** The opacity of a pixel of the mask, unless it is near an edge. */
  #plainOpacity(x: number, y: number): number | undefined {
    const { width, height } = this;
    const mask = this.#mask;
    const row = at(mask, y * width + Math.max(0, x - REACH)) + at(mask, y * width + Math.min(width - 1, x + REACH));
    const column = at(mask, Math.max(0, y - REACH) * width + x) + at(mask, Math.min(height - 1, y + REACH) * width + x);
    const sum = at(mask, y * width + x) + row + column;
    if (sum < FEATHER.from) return 0;
    return sum > 4 + FEATHER.to ? 255 : undefined;
  }

  /** Averages the mask over the neighbours that have the colour of a pixel of the picture (joint bilateral upsampling). */
  #refine(x: number, y: number, corner: number, picture: Uint8ClampedArray, pixel: number): number {
    const { width, height } = this;
    const colours = this.#colours;
    const red = byteAt(picture, pixel) / 255;
    const green = byteAt(picture, pixel + 1) / 255;
    const blue = byteAt(picture, pixel + 2) / 255;
    const centreX = x - 0.25 + (corner & 1) / 2;
    const centreY = y - 0.25 + (corner >> 1) / 2;
    let sum = 0;
    let weights = 0;
    for (let nearY = Math.max(0, y - REACH); nearY <= Math.min(height - 1, y + REACH); nearY++) {
      for (let nearX = Math.max(0, x - REACH); nearX <= Math.min(width - 1, x + REACH); nearX++) {
        const near = nearY * width + nearX;
        const difference =
          (at(colours, near * 3) - red) ** 2 +
          (at(colours, near * 3 + 1) - green) ** 2 +
          (at(colours, near * 3 + 2) - blue) ** 2;
        const distance = (nearX - centreX) ** 2 + (nearY - centreY) ** 2;
        const weight = 1 / ((1 + difference / COLOUR_TOLERANCE) ** 2 * (REACH + distance));
        sum += weight * at(this.#mask, near);
        weights += weight;
      }
    }
    return sum / weights;
  }
}

/** Maps a probability to an opacity from 0 to 255. */
function feather(probability: number): number {
  const share = Math.min(1, Math.max(0, (probability - FEATHER.from) / (FEATHER.to - FEATHER.from)));
  return 255 * share * share * (3 - 2 * share);
}

/** Sums each pixel with its neighbours in the row. The result is transposed, so a second call sums the columns. */
function sumRows(source: Float32Array, target: Float32Array, width: number, height: number, radius: number): void {
  for (let y = 0; y < height; y++) {
    let red = 0;
    let green = 0;
    let blue = 0;
    let weight = 0;
    for (let x = -radius; x < width; x++) {
      if (x + radius < width) {
        const entering = (y * width + x + radius) * 4;
        red += at(source, entering);
        green += at(source, entering + 1);
        blue += at(source, entering + 2);
        weight += at(source, entering + 3);
      }
      if (x > radius) {
        const leaving = (y * width + x - radius - 1) * 4;
        red -= at(source, leaving);
        green -= at(source, leaving + 1);
        blue -= at(source, leaving + 2);
        weight -= at(source, leaving + 3);
      }
      if (x < 0) continue;
      const pixel = (x * height + y) * 4;
      target[pixel] = red;
      target[pixel + 1] = green;
      target[pixel + 2] = blue;
      target[pixel + 3] = weight;
    }
  }
}
