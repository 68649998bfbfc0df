// Paints a page into a small canvas. An `<img>` would keep each page in memory at its full size.
import { ignoreFailedRequest } from '../../rest/errors';
import type { SlideImages } from './slide-images';

/** Pages that only scroll by are not downloaded. */
const AFTER_MS = 100;
const RETRY_MS = 3000;

/** A Svelte attachment, which loads the page once the canvas is in view. `side` is the long side in pixels. */
export function thumbnail(images: Pick<SlideImages, 'load'>, page: number, side: number) {
  return (canvas: HTMLCanvasElement): (() => void) => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const observer = new IntersectionObserver((entries) => {
      clearTimeout(timer);
      if (entries.at(-1)?.isIntersecting === true) timer = setTimeout(() => void paint(), AFTER_MS);
    });

    async function paint(): Promise<void> {
      try {
        const image = await createImageBitmap(await images.load(page, 'small'));
        const scale = side / Math.max(image.width, image.height);
        [canvas.width, canvas.height] = [Math.ceil(image.width * scale), Math.ceil(image.height * scale)];
        const context = canvas.getContext('2d');
        if (context !== null) context.imageSmoothingQuality = 'high';
        context?.drawImage(image, 0, 0, canvas.width, canvas.height);
        image.close();
        observer.disconnect();
      } catch (error) {
        if (canvas.isConnected) timer = setTimeout(() => void paint(), RETRY_MS);
        ignoreFailedRequest(error);
      }
    }

    observer.observe(canvas);
    return () => {
      clearTimeout(timer);
      observer.disconnect();
    };
  };
}
