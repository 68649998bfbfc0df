// The state of picture-in-picture: a window with the call's main video and controls, or else only a video.
import { openPictureInPicture, pictureInPictureSupport } from '@plenary/client';

import { text } from '../../text';
import type { Notices } from '../../ui/notices.svelte';
import type { Tile } from '../stage/tiles';
import { featuredTile } from './featured';

/** The window's initial size in pixels: a 16:9 video above the activity and the controls. */
const SIZE = { width: 360, height: 340 };

/** The parts of a `Call` that decide what floats. */
interface Source {
  tiles: readonly Tile[];
  view: { speaker: string | undefined };
  hasVideo(tile: Tile): boolean;
}

export class Floating {
  isOpen = $state(false);
  /** The open window, if the browser has Document Picture-in-Picture. */
  window = $state.raw<Window | undefined>();
  readonly #support = pictureInPictureSupport();
  /** What to show. A floating video element has no way to show a participant without video. */
  readonly #candidate = $derived.by(() => {
    const tiles = this.source.tiles.filter((tile) => this.#support === 'document' || this.source.hasVideo(tile));
    return featuredTile(tiles, this.source.view.speaker);
  });

  constructor(
    private readonly source: Source,
    private readonly notices: Notices,
  ) {}

  get isAvailable(): boolean {
    return this.#support !== undefined && this.#candidate !== undefined;
  }

  /** The tile that is floating now. */
  get tile(): Tile | undefined {
    return this.isOpen ? this.#candidate : undefined;
  }

  async open(): Promise<void> {
    if (this.isOpen || !this.isAvailable) return;
    try {
      if (this.#support === 'document') {
        const opened = await openPictureInPicture(SIZE);
        opened.addEventListener('pagehide', () => this.window === opened && this.close());
        this.window = opened;
      }
      this.isOpen = true;
    } catch {
      this.fail();
    }
  }

  close(): void {
    const { window } = this;
    [this.isOpen, this.window] = [false, undefined];
    window?.close();
  }

  toggle(): void {
    if (this.isOpen) this.close();
    else void this.open();
  }

  /** The browser has refused to open the window. */
  fail(): void {
    this.close();
    this.notices.show({ key: 'floating', title: text.floating.failed, text: text.floating.allow });
  }
}
