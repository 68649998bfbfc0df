// Connects Excalidraw to a whiteboard. This file and React are loaded when a whiteboard is first opened.
import '@excalidraw/excalidraw/index.css';
import './editor.css';

import { Excalidraw, languages, MainMenu } from '@excalidraw/excalidraw';
import type {
  AppState,
  ExcalidrawImperativeAPI,
  ExcalidrawProps,
  NormalizedZoomValue,
  ToolType,
  UIOptions,
} from '@excalidraw/excalidraw/types';
import type { OpenWhiteboard } from '@plenary/client';
import { createElement } from 'react';
import { createRoot, type Root } from 'react-dom/client';

import { language } from '../../../text';
import { localeOf } from '../../../text/locale';
import type { Rect } from '../../../ui/rect';
import type { ChannelMeeting } from '../channel';
import type { Pen } from '../pen';
import type { DrawnElement, WhiteboardView } from '../whiteboards.svelte';
import { Cursors } from './cursors';
import { Scene } from './scene';
import { SceneImages, type ImageStore } from './scene-images';
import { Viewport } from './viewport';

const CODES = languages.map(({ code }) => code);
/** Excalidraw's translation for the page's language. Its codes include a region, such as `de-DE`. */
const LANGUAGE =
  CODES.find((code) => localeOf(language).startsWith(`${code}-`)) ??
  CODES.find((code) => code.startsWith(`${language}-`)) ??
  'en';

export interface EditorSettings {
  canDraw: boolean;
  canAddImages: boolean;
  isDark: boolean;
  /** The editor's position, needed because Excalidraw detects resizing but not moving. */
  rect: Rect;
  /** When annotating: the width of the video or the long side of the slide below, in pixels. The view is then fixed. */
  over?: number | undefined;
  /** The top edge of a fixed view, in drawing coordinates. */
  top: number;
  /** How much of a zoomed slide lies left of and above the editor, in pixels. */
  hidden?: { left: number; top: number } | undefined;
  /** The tool for annotations. On a whiteboard, Excalidraw shows its own tools. */
  pen: Pen;
  /** The id of the participant whose view the others follow, and whether that is the user. */
  presenter: string | undefined;
  isPresenting: boolean;
  /** False while the user has a view of their own. */
  follows: boolean;
}

/** The editor's dependencies, besides the whiteboard. */
export interface EditorContext extends ImageStore {
  /** Returns a participant's name, or undefined if they have left. */
  nameOf: (participant: string) => string | undefined;
  /** Called when the user selects a tool by its shortcut. */
  toolChosen: (tool: string) => void;
  /** Called when the user stops following, by drawing, scrolling or zooming. */
  viewLeft: () => void;
  meeting: ChannelMeeting;
}

/** The width of a shared screen in drawing coordinates, whatever its displayed size. */
const PICTURE_WIDTH = 1600;

/** Excalidraw draws pen strokes several times as wide as other lines. */
const PEN_WIDTH = 4;
const LINE_WIDTH = 8;
const HIGHLIGHTER_WIDTH = 9;
/** In percent. */
const HIGHLIGHTER_OPACITY = 40;

/** The maximum number of selected elements reported to other participants. */
const MAX_SELECTED = 50;

const MENU = createElement(
  MainMenu,
  {},
  createElement(MainMenu.DefaultItems.SearchMenu),
  createElement(MainMenu.DefaultItems.Help),
  createElement(MainMenu.DefaultItems.ClearCanvas),
);

/** Disables actions that the whiteboard's menu already has, or that would contact another host. */
const WITHOUT = {
  aiEnabled: false,
  validateEmbeddable: false,
} satisfies ExcalidrawProps;
const canvasActions = {
  changeViewBackgroundColor: false,
  export: false,
  loadScene: false,
  saveAsImage: false,
  saveToActiveFile: false,
  toggleTheme: false,
} as const;
const WITH_IMAGES: UIOptions = { canvasActions, tools: { image: true } };
const WITHOUT_IMAGES: UIOptions = { canvasActions, tools: { image: false } };

// Set a local font path. The dev server serves Excalidraw unpatched, so it would load fonts from another host.
if (import.meta.env.DEV)
  Object.assign(window, { EXCALIDRAW_ASSET_PATH: '/node_modules/@excalidraw/excalidraw/dist/prod/' });

export class Editor implements WhiteboardView {
  readonly #root: Root;
  #api: ExcalidrawImperativeAPI | undefined;
  #scene: Scene | undefined;
  #cursors: Cursors | undefined;
  #images: SceneImages | undefined;
  #viewport: Viewport | undefined;
  /** The tool in `settings` has been applied to Excalidraw. */
  #hasPen = false;

  constructor(
    private readonly element: HTMLElement,
    private readonly whiteboard: OpenWhiteboard,
    private readonly context: EditorContext,
    private settings: EditorSettings,
  ) {
    this.#root = createRoot(element);
    this.#render();
  }

  update(settings: EditorSettings): void {
    const before = this.settings;
    this.settings = settings;
    this.#render();
    this.#setTabStop();
    if (settings.rect !== before.rect) this.#api?.refresh();
    if (JSON.stringify(fixedView(settings)) !== JSON.stringify(fixedView(before))) this.#fit();
    // Undo must not change a slide that is no longer visible.
    if (settings.top !== before.top) this.#api?.history.clear();
    this.#viewport?.setPresenter(settings.presenter, settings.isPresenting);
    if (settings.follows && !before.follows) this.#viewport?.resume();
    if (settings.pen !== before.pen || settings.canDraw !== before.canDraw) this.#takePen();
    else if (settings.over !== before.over) this.#setStroke();
  }

  /** The rendered elements, for tests and bug reports. Undefined until the editor is ready. */
  get drawn(): DrawnElement[] | undefined {
    return (
      this.#scene &&
      this.#api?.getSceneElements().map(({ id, version, versionNonce, x, y }) => ({
        id,
        version,
        versionNonce,
        x: Math.round(x),
        y: Math.round(y),
      }))
    );
  }

  undo(): void {
    // Excalidraw has no API for undo, so click its button, which exists even when hidden.
    this.element.querySelector<HTMLElement>('[data-testid=button-undo]')?.click();
  }

  close(): void {
    this.#viewport?.close();
    this.#scene?.close();
    this.#cursors?.close();
    this.#root.unmount();
    this.whiteboard.close();
  }

  /** Excalidraw's canvas is always a tab stop. For someone who may not draw, it is an empty one. */
  #setTabStop(): void {
    const canvas = this.element.querySelector<HTMLElement>('.excalidraw-container');
    if (canvas !== null) canvas.tabIndex = this.settings.canDraw ? 0 : -1;
  }

  #render(): void {
    const { canDraw, canAddImages, isDark } = this.settings;
    const settings: ExcalidrawProps = {
      viewModeEnabled: !canDraw,
      langCode: LANGUAGE,
      theme: isDark ? 'dark' : 'light',
      UIOptions: canAddImages ? WITH_IMAGES : WITHOUT_IMAGES,
    };
    this.#root.render(
      createElement(Excalidraw, { ...this.#handlers, ...WITHOUT, ...settings, isCollaborating: true }, MENU),
    );
  }

  /** Stable handlers, so that React doesn't re-render on every update. */
  readonly #handlers: ExcalidrawProps = {
    initialData: () => ({ appState: this.#initialState() }),
    excalidrawAPI: (api) => (this.#api = api),
    onChange: (elements, state) => {
      this.#start();
      this.#scene?.handleChange(elements, state);
      this.#viewport?.handleChange(state);
      this.#followTool(state.activeTool.type);
    },
    onPointerUpdate: ({ pointer, button, pointersMap }) => {
      // Don't send the pointer during a two-finger pan, or if the user can't draw.
      if (!this.settings.canDraw || pointersMap.size > 1) return;
      const selected = Object.keys(this.#api?.getAppState().selectedElementIds ?? {}).slice(0, MAX_SELECTED);
      this.whiteboard.point({
        x: Math.round(pointer.x),
        y: Math.round(pointer.y),
        tool: pointer.tool,
        button,
        selected,
      });
    },
    generateIdForFile: (image) => this.#images?.upload(image) ?? '',
    onScrollChange: (x, y, zoom) => {
      const fixed = fixedView(this.settings);
      if (x !== fixed.scrollX || y !== fixed.scrollY || zoom.value !== fixed.zoom.value) this.#fit();
    },
  };

  /** Called when Excalidraw is ready. */
  #start(): void {
    if (this.#scene !== undefined || this.#api === undefined) return;
    const { meeting, viewLeft } = this.context;
    if (this.settings.over === undefined)
      this.#viewport = new Viewport(this.#api, meeting, this.whiteboard.id, viewLeft);
    this.#viewport?.setPresenter(this.settings.presenter, this.settings.isPresenting);
    this.#images = new SceneImages(this.#api, this.context);
    this.#scene = new Scene(this.#api, this.whiteboard, this.#images, this.#viewport);
    this.#cursors = new Cursors(this.#api, this.whiteboard, this.context.nameOf);
    // The slide may have changed while Excalidraw was starting.
    this.#fit();
    this.#takePen();
    this.#setTabStop();
  }

  #initialState(): Partial<AppState> {
    if (this.settings.over === undefined) return {};
    return {
      ...fixedView(this.settings),
      viewBackgroundColor: 'transparent',
      currentItemStrokeColor: this.settings.pen.colour,
      currentItemStrokeWidth: PEN_WIDTH,
      currentItemRoughness: 0,
      currentItemFontSize: 36,
    };
  }

  #fit(): void {
    if (this.settings.over !== undefined) this.#api?.updateScene({ appState: fixedView(this.settings) });
  }

  /** Applies Plenary's tool when annotating. It stays selected until the user chooses another. */
  #takePen(): void {
    const { over, canDraw, pen } = this.settings;
    this.#hasPen = false;
    if (over === undefined || !canDraw) return;
    this.#setStroke();
    this.#api?.setActiveTool({ type: toolOf(pen), locked: true });
  }

  #setStroke(): void {
    const { over, canDraw, pen, rect, hidden } = this.settings;
    if (over === undefined || !canDraw) return;
    // On a zoomed slide, strokes get finer, so that they suit small text.
    const scale = hidden === undefined ? 1 : Math.min(1, Math.max(rect.width, rect.height) / over);
    const width = { freedraw: PEN_WIDTH, highlighter: HIGHLIGHTER_WIDTH }[pen.tool] ?? LINE_WIDTH;
    this.#api?.updateScene({
      appState: {
        currentItemStrokeColor: pen.colour,
        currentItemStrokeWidth: Math.ceil(10 * width * scale) / 10,
        currentItemOpacity: pen.tool === 'highlighter' ? HIGHLIGHTER_OPACITY : 100,
      },
    });
  }

  #followTool(tool: string): void {
    const { over, canDraw, pen } = this.settings;
    if (over === undefined || !canDraw) return;
    if (this.#hasPen && tool !== toolOf(pen)) this.context.toolChosen(tool);
    this.#hasPen ||= tool === toolOf(pen);
  }
}

const toolOf = ({ tool }: Pen): ToolType => (tool === 'highlighter' ? 'freedraw' : (tool as ToolType));

/** The scroll position and zoom that match the video or the slide below. */
function fixedView({ over, top, hidden }: EditorSettings): Pick<AppState, 'scrollX' | 'scrollY' | 'zoom'> {
  // Before its first layout, a slide has no size.
  const value = ((over ?? 0) / PICTURE_WIDTH || 1) as NormalizedZoomValue;
  return { scrollX: -(hidden?.left ?? 0) / value, scrollY: -top - (hidden?.top ?? 0) / value, zoom: { value } };
}
