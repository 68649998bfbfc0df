// Decodes an image for use as a background.
import { PlenaryError } from '../../errors';

/** The longer side of the largest frames that the effect makes, in pixels. */
const LONGEST_SIDE = 1920;
/** The colour behind transparent parts. */
const GROUND = '#e8eaee';

/**
 * Returns the image of a file or URL upright, opaque and no larger than the effect needs. Throws a `PlenaryError` with
 * the code `IMAGE_UNREADABLE`.
 */
export async function readBackgroundImage(source: Blob | string): Promise<HTMLCanvasElement> {
  const url = typeof source === 'string' ? source : URL.createObjectURL(source);
  try {
    // Unlike `createImageBitmap`, an element reads SVG. It also applies the EXIF orientation.
    const image = Object.assign(new Image(), { crossOrigin: 'anonymous' });
    // Chromium's `decode` refuses very large photos that it can draw.
    await new Promise((onload, onerror) => Object.assign(image, { onload, onerror, src: url }));
    return draw(image);
  } catch {
    const message = 'the image could not be read: use JPEG, PNG, WebP, AVIF or SVG, and allow CORS for another origin';
    throw new PlenaryError('IMAGE_UNREADABLE', message);
  } finally {
    if (url !== source) URL.revokeObjectURL(url);
  }
}

function draw(image: HTMLImageElement): HTMLCanvasElement {
  // An SVG file may have no size of its own.
  const [width, height] = [image.naturalWidth || LONGEST_SIDE, image.naturalHeight || (LONGEST_SIDE * 9) / 16];
  const scale = Math.min(1, LONGEST_SIDE / Math.max(width, height));
  const canvas = document.createElement('canvas');
  canvas.width = Math.max(1, Math.round(width * scale));
  canvas.height = Math.max(1, Math.round(height * scale));
  const context = canvas.getContext('2d');
  if (context === null) throw new Error('the browser provides no canvas');
  context.fillStyle = GROUND;
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = 'high';
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  return canvas;
}
