// The reactive state of captions: the lines over the video, and the transcript.
import { Captions, type CaptionInfo, type Meeting } from '@plenary/client';

import { type CaptionSize, loadPrefs, savePrefs } from '../../storage/prefs';
import type { Notices } from '../../ui/notices.svelte';
import { captionsText } from './en';
import { RecentCaptions } from './recent-captions';

/** The name of the transcript panel. */
export const CAPTIONS = 'captions';

export class CaptionState {
  readonly client: Captions;
  /** The loaded part of the transcript. */
  lines = $state.raw<readonly CaptionInfo[]>([]);
  /** The lines currently shown over the video. */
  recent = $state.raw<readonly CaptionInfo[]>([]);
  isShown = $state(loadPrefs().captions);
  size = $state<CaptionSize>(loadPrefs().captionSize);
  /** Speech recognition is on. */
  isLive = $state(false);
  /** Captions exist or are expected. */
  readonly isAvailable = $derived(this.isLive || this.lines.length > 0);
  readonly #recent = new RecentCaptions();
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The user has been notified that captions are available. */
  #isAnnounced = false;

  constructor(
    meeting: Meeting,
    private readonly notices: Notices,
  ) {
    this.client = new Captions(meeting);
    this.client.on('changed', ({ lines }) => (this.lines = lines));
    meeting.on('captions', ({ captions }) => {
      // Real-time text has its own pane.
      const spoken = captions.filter((line) => line.real_time_text !== true);
      if (spoken.length === 0) return;
      for (const line of spoken) this.#recent.add(line, performance.now());
      this.#update();
      this.#announce();
    });
    for (const change of ['room', 'captions_changed'] as const) {
      meeting.on(change, () => {
        this.#recent.clear();
        this.#update();
      });
    }
    meeting.on('settings', ({ live_captions: live }) => {
      this.isLive = live !== undefined;
      if (this.isLive) this.#announce();
    });
    meeting.on('ended', () => this.stop());
  }

  readonly toggle = (): void => this.show(!this.isShown);

  show(isShown: boolean): void {
    this.isShown = isShown;
    savePrefs({ captions: isShown });
  }

  setSize(size: CaptionSize): void {
    this.size = size;
    savePrefs({ captionSize: size });
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #update(): void {
    clearTimeout(this.#timer);
    const now = performance.now();
    this.recent = this.#recent.at(now);
    const { changesAt } = this.#recent;
    if (changesAt !== Infinity) this.#timer = setTimeout(() => this.#update(), changesAt - now + 1);
  }

  /** Tells people once how to see captions. */
  #announce(): void {
    if (this.#isAnnounced || this.isShown) return;
    this.#isAnnounced = true;
    this.notices.show({
      key: CAPTIONS,
      title: captionsText.available,
      text: captionsText.howToShow,
      run: () => this.show(true),
    });
  }
}
