// English texts for slides. They are loaded on demand: components read them from `texts.svelte.ts`.
import { number } from '../../text/english';

export const slidesText = {
  choose: 'Choose a file',
  limits: (pages: number, megabytes: number) =>
    `PDF, pictures or an office document, up to ${number(pages)} pages and ${number(megabytes)} MB. Animations, videos and links don't work.`,
  privacy: 'Attendees see a slide only after it has been shown.',
  none: 'There are no slides.',
  count: (pages: number) => (pages === 1 ? '1 slide' : `${number(pages)} slides`),
  open: 'Open',
  present: 'Present',
  toChat: 'Send in chat',
  stop: 'Stop presenting',
  close: 'Close slides',
  previous: 'Previous slide',
  next: 'Next slide',
  goTo: 'Slide number',
  position: (page: number, pages: number) => `Slide ${number(page)} of ${number(pages)}`,
  opening: 'Opening the file…',
  progress: (page: number, pages: number) => `Preparing slide ${number(page)} of ${number(pages)}…`,
  incomplete: (ready: number, pages: number) =>
    `Slides added: ${number(ready)} of ${number(pages)}. Choose the file again to add the rest.`,
  replacedFonts: (fonts: string) =>
    `The server lacks these fonts, so the slides may look different: ${fonts}. To keep them, export the file as PDF.`,
  draw: 'Draw on the slide',
  pointer: 'Laser pointer',
  fitWidth: 'Fit to width',
  thumbnails: 'Thumbnails',
  isLast: 'This is the last slide.',
  /** On a small slide, while a shared screen is large. */
  enlarge: 'Show slides',
  save: 'Download this slide (PNG)',
  text: 'Text of the slide',
  noText: 'This slide has no text.',
  notLoaded: "Can't load this slide. Trying again…",
  notTurned: "The slide wasn't changed",
  notAdded: "The slides weren't all added",

  pdf: {
    action: 'Download PDF',
    /** The action of those who may also send the file. */
    actionOfHosts: 'Download or hand out PDF',
    title: (name: string) => `${name} as PDF`,
    allPages: 'The PDF has all slides, even if some have not been shown.',
    shownPages: 'The PDF has the slides that have been shown to you.',
    withDrawings: 'Include drawings',
    download: 'Download',
    handOut: 'Hand out in chat',
    handOutHint: 'After the meeting, files from the chat are in the recap.',
    failed: "The PDF couldn't be created. Check your internet connection, and try again.",
  },

  refusals: {
    otherType: "This type of file can't be presented. Choose File › Export › PDF in its program, and add the PDF.",
    noConverter:
      "This server doesn't convert office documents. Choose File › Export › PDF in your program, and add the PDF.",
    notConverted: "This file couldn't be converted. Choose File › Export › PDF in its program, and add the PDF.",
    equations: "This file's equations would be missing. Choose File › Export › PDF in its program, and add the PDF.",
    several: 'Choose one document at a time, or several pictures.',
    badPicture: (name: string) => `The picture ${name} is damaged or too large. Save it again as PNG or JPEG.`,
    protected: 'This file needs a password. Save a copy without one, and try again.',
    damaged: "This PDF can't be read. Export it again.",
    tooLarge: (megabytes: number) => `This file is larger than ${number(megabytes)} MB. Compress it, or split it.`,
    tooMany: (pages: number, limit: number) =>
      `This file has ${number(pages)} pages, and the limit is ${number(limit)}. Split it.`,
    noRenderer:
      "This browser can't prepare slides. Check your internet connection, update the browser, or share your screen.",
  },
};
