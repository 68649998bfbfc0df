// English texts for camera, microphone and screen sharing.
import { number } from './english.ts';

type Device = 'camera' | 'microphone';

const DEVICE: Record<Device, string> = { camera: 'Camera', microphone: 'Microphone' };

export const enDevices = {
  devices: {
    name: (device: Device) => DEVICE[device],
    /** The name of a device that has no label. */
    numbered: (device: Device, index: number) => `${DEVICE[device]} ${number(index)}`,
    choose: (device: Device) => `Choose a ${device}`,
    noneFound: 'None found',
    waiting: 'Waiting for access…',
    needsPermission: 'Permission needed',
    starting: (device: Device) => `Starting your ${device}…`,
    /** Shown to a user who joined before the devices were ready. */
    aboutToStart: (devices: readonly Device[]) =>
      `Your ${devices.join(' and ')} will turn on in a moment. If your browser asks, allow access.`,
    /** A notice after a device was plugged in or removed. The name of the device now in use follows. */
    switched: { camera: 'Camera changed', microphone: 'Microphone changed', speaker: 'Speaker changed' },
    micLevel: 'Microphone level',
    tryAgain: 'Try again',
    chooseAnother: 'Choose another',
  },

  /** The loudspeaker or headphones, not a person. */
  speaker: {
    name: 'Speaker',
    numbered: (index: number) => `Speaker ${number(index)}`,
    test: 'Test speaker',
    other: 'Choose another speaker…',
  },

  audioProcessing: {
    noiseSuppression: 'Noise suppression',
    levels: { off: 'Off', browser: 'Standard', neural: 'Strong' },
    hints: {
      off: 'Others hear the sounds around you.',
      browser: 'Your browser reduces steady noise, such as fans.',
      neural: 'A neural network on your device reduces most noise, including typing. This uses more battery.',
    },
    failures: {
      unavailable: "Strong noise suppression couldn't start.",
      overloaded: 'Your device is too busy for strong noise suppression.',
      stopped: 'Your browser stopped strong noise suppression.',
    },
    fellBack: 'Standard noise suppression is on instead.',
    echoCancellation: 'Echo cancellation',
    music: 'Music mode',
    musicHint: 'Sends your sound unfiltered, in high quality and stereo. Use headphones to avoid echo.',
  },

  audioOnly: {
    title: 'Audio only',
    isOn: 'Audio-only mode is on.',
    explanation: "Your camera is off, and you don't receive other cameras.",
    end: 'Resume video',
  },

  floating: {
    title: 'Picture-in-picture',
    failed: "Can't open picture-in-picture.",
    allow: "Try again, or allow it in your browser's settings.",
  },

  /** The settings dialog, and the menus that lead to it. */
  settings: {
    title: 'Settings',
    tabs: { audio: 'Audio', video: 'Video', backgrounds: 'Backgrounds', appearance: 'Appearance' },
    audioOptions: 'Audio options',
    videoOptions: 'Video options',
    audioSettings: 'Audio settings',
    videoSettings: 'Video settings',
  },

  /** Why a camera or microphone can't be used, and what to do about it. */
  deviceErrors: {
    blocked: (device: Device) => `${DEVICE[device]} blocked.`,
    allowInChrome: "Click the site settings icon in your browser's address bar, allow access, then try again.",
    allowInEdge: "Click the lock in your browser's address bar, allow access, then try again.",
    allowInFirefox: "Click the crossed-out icon in your browser's address bar, remove the block, then try again.",
    allowInSafari: 'Open Safari › Settings for This Website, allow access, then try again.',
    allowInBrowser: "Allow access for this page in your browser's settings, then try again.",
    blockedBySystem: (device: Device) => `${DEVICE[device]} blocked by your computer.`,
    allowInSystem: "Allow access for this browser in your computer's privacy settings, then try again.",
    notFound: (device: Device) => `No ${device} found.`,
    plugIn: 'Plug in a device, or choose a different one. You can also join without it.',
    inUse: (device: Device) => `Your ${device} is in use or isn't responding.`,
    closeOtherApps: 'Close other apps and tabs that are using it, or unplug it and plug it back in.',
    pausedBySystem: (device: Device) => `${DEVICE[device]} paused by the system.`,
    endOtherUse: 'End your phone call, close other apps that are using it, or check its switch.',
    insecurePage: (device: Device) => `This page can't use your ${device}.`,
    allowInParent:
      'The site that embeds this meeting must permit it, with allow="camera; microphone" and in its Permissions-Policy.',
    useHttps: 'Open the meeting with a link that starts with https.',
    failed: (device: Device, error: string) => `Can't start your ${device} (${error}).`,
    chooseAnother: 'Try again, or choose another one.',
    disconnected: (device: Device) => `Your ${device} was disconnected.`,
    effectFailed: "The effect couldn't start, so nothing is being sent.",
    turnOffEffect: 'Try again, or turn off the effect in the settings.',
    plugInAgain: 'Plug it back in, or choose another one.',
  },

  /** Why screen sharing failed, and what to do about it. */
  screenErrors: {
    blockedBySystem: 'Screen sharing is blocked by your computer.',
    allowInSystem: "Allow screen recording for this browser in your computer's privacy settings, then try again.",
    blockedByPolicy: "This page isn't allowed to share your screen.",
    openInOwnTab: 'Open the meeting in its own tab, or ask your administrator.',
    noSound: "Can't share your screen's audio.",
    shareWithoutSound: 'You can share your screen without audio.',
    failed: (error: string) => `Can't share your screen (${error}).`,
    chooseAnother: 'Try again, or choose another window or screen.',
  },

  sharing: {
    now: "You're sharing your screen.",
    withoutSound: 'Share without sound',
  },
};
