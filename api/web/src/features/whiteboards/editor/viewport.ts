// Decides what the editor shows of a whiteboard: the user's own view, or else the presenter's, or else the whole drawing.
import { getCommonBounds } from '@excalidraw/excalidraw';
import type { AppState, ExcalidrawImperativeAPI, NormalizedZoomValue } from '@excalidraw/excalidraw/types';

import type { ChannelMeeting } from '../channel';
import { frame, type View } from './framing';
import { ViewChannel } from './view-channel';

export class Viewport {
  /** Set once the user has drawn, scrolled or zoomed. */
  #own: View | undefined;
  #presented: View | undefined;
  #isPresenting = false;
  /** Excalidraw's size and position, as last reported. */
  #size = '';
  #position = '';
  /** The positions that have been set, and that Excalidraw has not reported yet. It may skip some. */
  #awaited: string[] = [];
  /** The view has to be fitted again, as soon as that doesn't disturb the user. */
  #isOutdated = true;
  readonly #channel: ViewChannel;

  /** `onleave` is called when the user takes over the view. */
  constructor(
    private readonly api: ExcalidrawImperativeAPI,
    meeting: ChannelMeeting,
    whiteboard: string,
    private readonly onleave: () => void,
  ) {
    this.#position = positionOf(api.getAppState());
    this.#channel = new ViewChannel(meeting, whiteboard, (view) => this.#receive(view));
  }

  /** `presenter` is a participant id. */
  setPresenter(presenter: string | undefined, isSelf: boolean): void {
    if (presenter === this.#channel.presenter) return;
    this.#channel.presenter = presenter;
    this.#isPresenting = isSelf;
    if (isSelf) this.#channel.present(this.#own);
    else this.#channel.pause();
    this.#receive(undefined);
  }

  /** Keeps the current view, because the user works in it. */
  keep(): void {
    if (this.#own === undefined) this.onleave();
    this.#own = viewOf(this.api.getAppState());
    if (this.#isPresenting) this.#channel.present(this.#own);
  }

  /** Gives up the user's own view. */
  resume(): void {
    this.#own = undefined;
    this.#isOutdated = true;
    this.follow();
  }

  /** Called after each change of Excalidraw's state. */
  handleChange(state: AppState): void {
    const [size, position] = [`${state.width} ${state.height}`, positionOf(state)];
    const hasMoved = position !== this.#position;
    this.#isOutdated ||= size !== this.#size;
    [this.#size, this.#position] = [size, position];
    const place = this.#awaited.lastIndexOf(position);
    this.#awaited = this.#awaited.slice(place + 1);
    if (hasMoved && place === -1) this.keep();
    if (this.#isOutdated) this.follow();
  }

  /** Called after loading and after remote changes. */
  follow(): void {
    const state = this.api.getAppState();
    const isBusy = state.cursorButton === 'down' || state.editingTextElement !== null;
    if (isBusy || state.width === 0 || state.height === 0 || (this.#own && !this.#isOutdated)) return;
    const elements = this.api.getSceneElements().map((element) => getCommonBounds([element]));
    const current = this.#isOutdated ? undefined : viewOf(state);
    const view = frame(this.#own ?? this.#presented, elements, state, current);
    this.#isOutdated = false;
    if (view === undefined) return;
    const appState = {
      scrollX: -view.box[0],
      scrollY: -view.box[1],
      zoom: { value: view.zoom as NormalizedZoomValue },
    };
    this.#awaited.push(positionOf(appState));
    this.api.updateScene({ appState });
  }

  close(): void {
    this.#channel.close();
  }

  #receive(view: View | undefined): void {
    if (JSON.stringify(view) === JSON.stringify(this.#presented)) return;
    this.#presented = view;
    if (this.#own === undefined) this.resume();
  }
}

function positionOf({ scrollX, scrollY, zoom }: Pick<AppState, 'scrollX' | 'scrollY' | 'zoom'>): string {
  return `${scrollX} ${scrollY} ${zoom.value}`;
}

function viewOf({ scrollX, scrollY, width, height, zoom: { value: zoom } }: AppState): View {
  return { box: [-scrollX, -scrollY, width / zoom - scrollX, height / zoom - scrollY], zoom };
}
