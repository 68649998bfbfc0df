// Makes the two images of a slide from a page of a PDF or from a picture.
import { SLIDE_LIMITS, type RenderedSlide } from '@plenary/client';

/** An open file, or several pictures. */
export interface Pages {
  pages: number;
  render(page: number): Promise<RenderedSlide>;
  close(): void;
}

/** The large image has twice the side of the small one, which is enough for a 4K screen. */
const LARGE_SCALE = 2;
const QUALITIES = [0.85, 0.7, 0.5];
/** An image that is too large at the lowest quality shrinks by this factor until it fits. */
const SHRINK = 0.75;

/** `draw` fills a canvas with the page at a scale, and returns the page's text. */
export async function slideOf(
  natural: { width: number; height: number },
  draw: (canvas: HTMLCanvasElement, scale: number) => Promise<string> | string,
): Promise<RenderedSlide> {
  const scale = SLIDE_LIMITS.side / Math.max(natural.width, natural.height);
  const width = Math.max(1, Math.round(natural.width * scale));
  const height = Math.max(1, Math.round(natural.height * scale));
  const large = canvasOf(width * LARGE_SCALE, height * LARGE_SCALE);
  const text = await draw(large, scale * LARGE_SCALE);
  const images = await Promise.all([
    encoded(scaled(large, 1 / LARGE_SCALE), SLIDE_LIMITS.smallBytes),
    encoded(large, SLIDE_LIMITS.largeBytes),
  ]);
  return { width, height, text, small: images[0], large: images[1] };
}

/** Fills a canvas with an image. What is transparent becomes white, like paper. */
export function fill(canvas: HTMLCanvasElement, source: CanvasImageSource): void {
  const context = canvas.getContext('2d', { alpha: false });
  if (context === null) throw new Error('the browser has no memory for a canvas');
  context.fillStyle = 'white';
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = 'high';
  context.drawImage(source, 0, 0, canvas.width, canvas.height);
}

const canvasOf = (width: number, height: number): HTMLCanvasElement =>
  Object.assign(document.createElement('canvas'), { width: Math.ceil(width), height: Math.ceil(height) });

function scaled(source: HTMLCanvasElement, factor: number): HTMLCanvasElement {
  const canvas = canvasOf(source.width * factor, source.height * factor);
  fill(canvas, source);
  return canvas;
}

/** Safari can't encode WebP, and returns a PNG instead. */
let imageType = 'image/webp';

/** Encodes a canvas in at most `bytes`, and frees it. */
async function encoded(canvas: HTMLCanvasElement, bytes: number): Promise<Blob> {
  try {
    for (const quality of QUALITIES) {
      const image = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, imageType, quality));
      if (image === null) throw new Error('the browser has failed to encode a canvas');
      if (image.type === 'image/png') {
        imageType = 'image/jpeg';
        return await encoded(canvas, bytes);
      }
      if (image.size <= bytes) return image;
    }
    return await encoded(scaled(canvas, SHRINK), bytes);
  } finally {
    // Safari limits the memory of all canvases, and collects them late.
    canvas.width = 0;
  }
}
