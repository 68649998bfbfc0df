// Texts for backgrounds.
import { number, plural } from '../../text/english';
import { translated } from '../../text/translation';

export const backgroundsText = translated('backgrounds', {
  change: 'Change background',
  title: 'Backgrounds',
  choices: {
    none: 'None',
    light: 'Light blur',
    strong: 'Strong blur',
    room: 'Living room',
    library: 'Library',
    mountains: 'Mountains',
    coast: 'Coast at dusk',
    gradient: 'Soft colours',
  },
  ownImage: (position: number) => `Your image ${number(position)}`,
  removeImage: (position: number) => `Remove your image ${number(position)}`,
  addImage: 'Add image',
  hint: 'Your images stay in this browser. Others see your background the right way round.',
  showPreview: 'Show a preview that only you see',
  onlyYou: 'Only you see this preview. Your camera stays off in the meeting.',
  loading: 'Loading your background…',
  reduced: 'Your device is busy, so your video has a lower quality for now.',
  overloaded: 'Your background is slowing down this device.',

  unsupported: "This browser can't show backgrounds, so your video is off.",
  unsupportedFix: 'Use a current version of Chrome, Edge, Firefox or Safari.',
  notLoaded: "Your background couldn't be loaded, so your video is off.",
  notLoadedFix: 'Check your internet connection and try again, or reload the page.',
  failed: 'Your background has stopped working, so your video is off.',
  failedFix: 'Close other tabs and apps, and try again.',
  continueWithout: 'Show video without background',

  imageGone: 'Your image is no longer in this browser, so your background is blurred instead.',
  imageNotLoaded: "This image couldn't be loaded. Check your internet connection, and choose it again.",
  unreadable: "This file isn't an image that your browser can read. Choose a JPEG, PNG, WebP, AVIF or SVG file.",
  heic: "This browser can't read HEIC photos. Save the photo as a JPEG file, and add that.",
  notSaved: "Your image couldn't be saved. Free some disk space, or allow this site to store data.",
  tooMany: (count: number) =>
    plural(count, {
      one: `You can keep ${number(count)} image. Remove it to add another.`,
      other: `You can keep ${number(count)} images. Remove one to add another.`,
    }),
});
