// English texts for whiteboards.
import { number } from '../../text/english';
import { translated } from '../../text/translation';

export const whiteboardsText = translated('whiteboards', {
  title: 'Whiteboards',
  /** The other texts of slides are loaded on demand. */
  slides: 'Slides',
  none: 'Draw, write and collect ideas with everyone in the meeting.',
  viewersOnly: 'There are no whiteboards.',
  create: 'New whiteboard',
  /** The default name of a whiteboard; all but the first are numbered. */
  name: (place: number) => (place === 1 ? 'Whiteboard' : `Whiteboard ${number(place)}`),
  open: (name: string) => `Open ${name}`,
  options: (name: string) => `Options for ${name}`,
  shown: 'Shown to everyone',
  onlyYou: 'Shown only to you',
  editorMenu: 'Editor menu',
  viewOnly: 'View only',
  close: 'Close whiteboard',
  closeForAll: 'Close whiteboard for everyone',
  presenting: 'Others follow your view',
  following: (name: string) => `Following ${name}`,
  follow: (name: string) => `Follow ${name}`,
  loading: 'Opening the whiteboard…',
  failed:
    "Can't load the whiteboard. Check your internet connection and try again. If that doesn't help, reload the page.",
  tryAgain: 'Try again',
  refused: "Your drawing wasn't saved",
  imageRefused: "The image wasn't added",
  tooLarge: 'The drawing is too large. Split it into smaller parts.',

  /** Announced by screen readers. */
  opened: (name: string) => `${name} is open.`,
  closed: 'No whiteboard is open.',

  actions: {
    show: 'Show to everyone',
    hide: 'Hide for everyone',
    rename: 'Rename',
    newName: 'Whiteboard name',
    savePng: 'Download as image (PNG)',
    saveSvg: 'Download as image (SVG)',
    saveFile: 'Download as Excalidraw file',
    delete: 'Delete',
    deleteQuestion: (name: string) => `Delete ${name} for everyone?`,
    deleteHint: "This can't be undone.",
  },

  /** Drawings on shared screens. */
  annotations: {
    start: 'Draw on the screen',
    tools: {
      freedraw: 'Pen',
      highlighter: 'Highlighter',
      arrow: 'Arrow',
      rectangle: 'Rectangle',
      text: 'Text',
      eraser: 'Eraser',
    },
    colours: { red: 'Red', yellow: 'Yellow', green: 'Green', blue: 'Blue', black: 'Black' },
    undo: 'Undo',
    done: 'Done',
    delete: 'Delete drawing',
    label: (name: string) => `Drawing on ${name}`,
  },
});
