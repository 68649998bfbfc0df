// Floating windows that stay on top of other applications.

interface DocumentPictureInPicture {
  requestWindow(size: { width: number; height: number }): Promise<Window>;
}

const documentApi = (): DocumentPictureInPicture | undefined =>
  (globalThis as { documentPictureInPicture?: DocumentPictureInPicture }).documentPictureInPicture;

/** What the browser can float: any content (`document`), only a video element (`video`), or nothing. */
export function pictureInPictureSupport(): 'document' | 'video' | undefined {
  // A frame has the API too, but may not use it.
  if (documentApi() !== undefined && globalThis.top === globalThis.self) return 'document';
  return (globalThis.document as Document | undefined)?.pictureInPictureEnabled === true ? 'video' : undefined;
}

/**
 * Opens an empty floating window with the page's linked style sheets, language and theme. This needs a click and
 * `document` support. Throws the browser's error.
 */
export async function openPictureInPicture(size: { width: number; height: number }): Promise<Window> {
  const api = documentApi();
  if (api === undefined) throw new DOMException('this browser has no Document Picture-in-Picture', 'NotSupportedError');
  const floating = await api.requestWindow(size);
  const { documentElement: root, head } = floating.document;
  for (const { name, value } of document.documentElement.attributes) {
    // A content security policy may forbid the `style` attribute, but not the property.
    if (name === 'style') root.style.cssText = value;
    else root.setAttribute(name, value);
  }
  for (const { href } of document.querySelectorAll<HTMLLinkElement>('link[rel=stylesheet]'))
    head.append(Object.assign(floating.document.createElement('link'), { rel: 'stylesheet', href }));
  floating.document.title = document.title;
  return floating;
}

/** Floats a video element, as soon as it has a picture. This needs a recent click. Throws the browser's error. */
export async function floatVideo(video: HTMLVideoElement): Promise<void> {
  if (video.readyState === HTMLMediaElement.HAVE_NOTHING)
    await new Promise((resolve) => video.addEventListener('loadedmetadata', resolve, { once: true }));
  await video.requestPictureInPicture();
}
