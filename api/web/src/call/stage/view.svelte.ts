// The local view of a call: layout, pins, zoom and active speaker.
import { type DividerName, type LayoutName, loadPrefs, savePrefs, type Shares } from '../../storage/prefs';
import { ActiveSpeaker } from './active-speaker';
import { WHOLE, type Zoom } from './zoom';

/** How many recent speakers are kept on the first page. */
const RECENT_SPEAKERS = 5;

export class View {
  layout = $state<LayoutName>(loadPrefs().layout);
  /** The keys of the pinned tiles, in order. */
  pins = $state.raw<readonly string[]>([]);
  shares = $state.raw<Shares>(loadPrefs().shares);
  /** The key of the shared screen that has the whole window. */
  maximized = $state<string | undefined>();
  /** What has the stage while there are both slides and a shared screen. */
  front = $state<'slides' | 'screen'>('screen');
  /** The requested page, counted from 0. */
  page = $state(0);
  /** The active or most recent speaker; never the local participant. */
  speaker = $state<string | undefined>();
  /** Recent speakers, the latest last. */
  recent = $state.raw<readonly string[]>([]);
  /** The zoom of shared screens, by tile key. */
  #zooms = $state.raw<Partial<Record<string, Zoom>>>({});
  readonly #active = new ActiveSpeaker();
  #timer: ReturnType<typeof setTimeout> | undefined;

  setLayout(layout: LayoutName): void {
    this.layout = layout;
    this.page = 0;
    savePrefs({ layout });
  }

  isPinned(tile: string): boolean {
    return this.pins.includes(tile);
  }

  togglePin(tile: string): void {
    this.pins = this.isPinned(tile) ? this.pins.filter((pin) => pin !== tile) : [...this.pins, tile];
  }

  zoomOf(tile: string): Zoom {
    return this.#zooms[tile] ?? WHOLE;
  }

  setZoom(tile: string, zoom: Zoom): void {
    if (zoom !== this.zoomOf(tile)) this.#zooms = { ...this.#zooms, [tile]: zoom };
  }

  /** Forgets how a screen was shown, so that the participant's next screen starts whole and in its usual place. */
  forgetScreen(tile: string): void {
    this.setZoom(tile, WHOLE);
    if (this.maximized === tile) this.maximized = undefined;
  }

  /** Moves a divider, or resets it if `share` is undefined. */
  setShare(divider: DividerName, share: number | undefined): void {
    this.shares = { ...this.shares, [divider]: share };
    savePrefs({ shares: this.shares });
  }

  /** `speakers` are the active speakers, loudest first. */
  handleSpeakers(speakers: readonly string[], self: string | undefined): void {
    this.#active.handleSpeakers(
      speakers.filter((id) => id !== self),
      performance.now(),
    );
    this.#update();
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #update(): void {
    clearTimeout(this.#timer);
    const { current, changesAt } = this.#active;
    if (current !== this.speaker) this.#remember(current);
    this.speaker = current;
    if (changesAt === Infinity) return;
    this.#timer = setTimeout(
      () => {
        this.#active.handleTimeout(performance.now());
        this.#update();
      },
      changesAt - performance.now() + 1,
    );
  }

  #remember(speaker: string | undefined): void {
    if (speaker === undefined) return;
    this.recent = [...this.recent.filter((id) => id !== speaker), speaker].slice(-RECENT_SPEAKERS);
  }
}
