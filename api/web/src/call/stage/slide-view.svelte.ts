// Decides which part of a slide the user sees: their own, or else the presenter's, or else the whole page.
import { untrack } from 'svelte';

import { SharedValue } from '../../features/slides/shared-value.svelte';
import type { ChannelMeeting } from '../../features/whiteboards/channel';
import type { View } from '../../features/whiteboards/editor/framing';
import { VIEW_TOPIC, viewIn } from '../../features/whiteboards/editor/view-channel';
import { inTab } from '../../storage/store';
import { WIDESCREEN } from './layout';
import {
  fitToWidth,
  isWhole,
  NO_PAGE,
  onPage,
  partIn,
  partOf,
  viewOf,
  zoomOn,
  type Frame,
  type Part,
} from './slide-zoom';
import { moved, WHOLE, zoomedPicture, type Move } from './zoom';

interface Presenter {
  /** Whether a participant presents. */
  is: (participant: string) => boolean;
  isSelf: () => boolean;
}

/** Create it while a component starts. */
export class SlideView {
  #frame = $state.raw<Frame>({ width: 0, height: 0, page: NO_PAGE, ratio: WIDESCREEN });
  #own = $state.raw<Part | undefined>();
  readonly #shared: SharedValue<View>;
  readonly #presented = $derived.by(() => {
    const [{ received }, { page, ratio }] = [this.#shared, this.#frame];
    return onPage(received && partIn(received, ratio), page);
  });
  readonly zoom = $derived(zoomOn(this.#frame, this.#own ?? this.#presented));
  /** The rectangle of the page in the frame. */
  readonly picture = $derived(zoomedPicture(this.#frame, this.#frame.ratio, this.zoom));
  readonly hasOwn = $derived(this.#own !== undefined);
  /** The page has the frame's width, and is too tall for it. */
  readonly fitsWidth = $derived(
    this.zoom.scale > 1 && (this.#own?.fitsWidth ?? Math.abs(this.picture.width - this.#frame.width) < 2),
  );
  /** Fitting to the width would make the page clearly larger. */
  readonly isNarrow = $derived(zoomOn(this.#frame, fitToWidth(NO_PAGE)).scale > 1.2);

  constructor(meeting: ChannelMeeting, deck: string, presenter: Presenter) {
    const shared = new SharedValue(meeting, deck, { topic: VIEW_TOPIC, accepts: presenter.is, read: viewIn });
    this.#shared = shared;
    const key = `plenary.slide-view.${deck}`;
    const leads = $derived(presenter.isSelf());
    $effect(() => {
      if (!leads) return;
      // A presenter continues with what everyone sees, also after a reload.
      const stored = (inTab.getJson(key) ?? undefined) as Part | undefined;
      untrack(() => (this.#own ??= this.#presented ?? onPage(stored, this.#frame.page)));
      return () => {
        shared.pause();
        inTab.set(key, undefined);
        this.#own = undefined;
      };
    });
    $effect(() => {
      if (!leads) return;
      inTab.setJson(key, this.#own);
      if (this.#own !== undefined) shared.send(viewOf(this.#frame, this.zoom));
      else if (untrack(() => shared.received) === undefined) shared.send(undefined);
    });
    $effect(() => {
      // The presenter has zoomed on their other device.
      if (shared.received !== undefined && untrack(() => leads)) this.#own = undefined;
    });
    $effect(() => () => shared.close());
  }

  get frame(): Frame {
    return this.#frame;
  }

  set frame(frame: Frame) {
    this.#own = onPage(
      untrack(() => this.#own),
      frame.page,
    );
    this.#frame = frame;
  }

  move(move: Move): void {
    const [frame, before] = [this.#frame, this.picture];
    const zoom = moved(frame, frame.ratio, this.zoom, move);
    const after = zoomedPicture(frame, frame.ratio, zoom);
    // A drag that moves nothing must not end the following.
    if (Math.hypot(after.left - before.left, after.top - before.top, after.width - before.width) < 0.01) return;
    this.#look({ ...partOf(frame, zoom), fitsWidth: move.factor === 1 && this.fitsWidth });
  }

  toggleWidth(): void {
    this.#look(this.fitsWidth ? partOf(this.#frame, WHOLE) : fitToWidth(this.#frame.page));
  }

  follow(): void {
    this.#own = undefined;
  }

  #look(part: Part): void {
    this.#own = isWhole(part) && this.#presented === undefined ? undefined : part;
  }
}
