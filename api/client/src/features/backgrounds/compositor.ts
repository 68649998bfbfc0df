// Draws the person of a camera frame in front of a background.
//
// The frame is only ever drawn through the matte. So a missing matte or background leaves a gap and never shows the room.
import { Matte } from './matte';
import { sizeOf, type Blur, type Frame } from './messages';
import type { Segmenter, Segmenters } from './segmenter';

/** The radius of each blur, as a share of the frame's longer side. */
const BLUR_RADII: Record<Blur, number> = { light: 2 / 256, strong: 6 / 256 };

interface Size {
  width: number;
  height: number;
}

function createCanvas(width: number, height: number): OffscreenCanvasRenderingContext2D {
  // Without this option, Chromium moves a canvas that is read from the GPU to the CPU, where scaling is slow.
  const context = new OffscreenCanvas(width, height).getContext('2d', { willReadFrequently: false });
  if (context === null) throw new Error('the browser provides no canvas');
  return context;
}

/** The person's opacity and the blurred room, as small images. */
class Layers {
  readonly opacity: OffscreenCanvasRenderingContext2D;
  readonly blurred: OffscreenCanvasRenderingContext2D;
  readonly #picture: OffscreenCanvasRenderingContext2D;
  readonly #opacityPixels: ImageData;
  readonly #blurredPixels: ImageData;
  readonly #matte: Matte;

  constructor(readonly segmenter: Segmenter) {
    const { width, height } = segmenter;
    this.#matte = new Matte(width, height);
    this.#picture = createCanvas(width * 2, height * 2);
    this.opacity = createCanvas(width * 2, height * 2);
    this.#opacityPixels = new ImageData(width * 2, height * 2);
    this.blurred = createCanvas(width, height);
    this.#blurredPixels = new ImageData(width, height);
  }

  async update(frame: Frame, size: Size, blur: Blur | undefined): Promise<void> {
    const matte = this.#matte;
    const { width, height } = matte;
    this.#picture.drawImage(frame, 0, 0, width * 2, height * 2);
    const picture = this.#picture.getImageData(0, 0, width * 2, height * 2).data;
    matte.update(await this.segmenter.segment(matte.shrink(picture)));
    matte.writeOpacity(picture, this.#opacityPixels.data);
    this.opacity.putImageData(this.#opacityPixels, 0, 0);
    if (blur === undefined) return;
    const radius = BLUR_RADII[blur] * Math.max(size.width, size.height);
    const [x, y] = [(radius * width) / size.width, (radius * height) / size.height];
    matte.writeBlur(Math.round(x), Math.round(y), this.#blurredPixels.data);
    this.blurred.putImageData(this.#blurredPixels, 0, 0);
  }
}

export class Compositor {
  readonly #output = createCanvas(2, 2);
  #background: Blur | ImageBitmap = 'strong';
  #layers: Layers | undefined;

  constructor(private readonly segmenters: Segmenters) {}

  setBackground(background: Blur | ImageBitmap): void {
    if (typeof this.#background !== 'string') this.#background.close();
    this.#background = background;
    this.#layers = undefined;
  }

  /** Returns a new frame of the same kind, whose shorter side has at most `limit` pixels. */
  async compose(frame: Frame, limit: number, reusesMask: boolean): Promise<Frame> {
    const size = outputSize(frame, limit);
    const background = this.#background;
    const segmenter = size.width > size.height ? this.segmenters.landscape : this.segmenters.square;
    const previous = this.#layers;
    const layers = (this.#layers = previous?.segmenter === segmenter ? previous : new Layers(segmenter));
    if (!reusesMask || layers !== previous)
      await layers.update(frame, size, typeof background === 'string' ? background : undefined);

    const { canvas } = this.#output;
    if (canvas.width !== size.width || canvas.height !== size.height) Object.assign(canvas, size);
    this.#draw('copy', layers.opacity.canvas, size);
    this.#draw('source-in', frame, size);
    if (typeof background === 'string') this.#draw('destination-over', layers.blurred.canvas, size);
    else this.#draw('destination-over', background, covering(background, size));
    if (frame instanceof ImageBitmap) return canvas.transferToImageBitmap();
    return new VideoFrame(canvas, { timestamp: frame.timestamp, alpha: 'discard' });
  }

  /** Draws an image at this size in the centre of the output. */
  #draw(operation: GlobalCompositeOperation, image: CanvasImageSource, { width, height }: Size): void {
    const { canvas } = this.#output;
    this.#output.globalCompositeOperation = operation;
    this.#output.drawImage(image, (canvas.width - width) / 2, (canvas.height - height) / 2, width, height);
  }
}

function outputSize(frame: Frame, limit: number): Size {
  const { width, height } = sizeOf(frame);
  const scale = Math.min(1, limit / Math.min(width, height));
  // Encoders need even sizes.
  const even = (length: number): number => 2 * Math.round((length * scale) / 2);
  return { width: even(width), height: even(height) };
}

/** The smallest size at which an image covers an area. */
function covering(image: Size, area: Size): Size {
  const scale = Math.max(area.width / image.width, area.height / image.height);
  return { width: image.width * scale, height: image.height * scale };
}
