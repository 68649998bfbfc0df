// The user's preferences, kept in the browser's storage.
import type { CameraQuality, MicrophoneSettings } from '@plenary/client';

import { inBrowser, inTab } from './store';

export type LayoutName = 'auto' | 'speaker' | 'side' | 'grid';
/** The stage's divider between screens and the grid, between screens and large tiles, or between large and small tiles. */
export type DividerName = 'screens' | 'side' | 'large';
/** The position of each divider that the user has moved, as a fraction of the area from 0 to 1. */
export type Shares = Partial<Record<DividerName, number | undefined>>;
export type BuiltInImage = 'room' | 'library' | 'mountains' | 'coast' | 'gradient';
export type OwnImageId = `own-${string}`;
export type BackgroundChoice = 'none' | 'light' | 'strong' | BuiltInImage | OwnImageId;
export type CaptionSize = 'small' | 'medium' | 'large' | 'huge';

export interface Prefs {
  name: string;
  /** The name of the signed-in account, for display only. The server relies on an HttpOnly cookie. */
  account: string;
  /** The token of the host link of `plenary dev`, which takes the place of the cookie in the portal. */
  developmentToken: string;
  /** The account's time zone. Empty for that of the browser. */
  timeZone: string;
  /** The language of the signed-in account. Empty for the browser's. */
  language: string;
  /** The language chosen in this browser, which applies unless the account has one. */
  chosenLanguage: string;
  theme: 'system' | 'light' | 'dark';
  camera: string;
  cameraQuality: CameraQuality;
  microphone: string;
  background: BackgroundChoice;
  speaker: string;
  audio: MicrophoneSettings;
  /** No camera video is sent or received. */
  audioOnly: boolean;
  cameraOn: boolean;
  micOn: boolean;
  layout: LayoutName;
  /** The positions of the stage's dividers. */
  shares: Shares;
  /** Hosts hear a sound when someone enters the waiting room. */
  knockSound: boolean;
  /** Captions are shown over the video. */
  captions: boolean;
  captionSize: CaptionSize;
  /** Shortcuts that are a single character work. */
  singleKeys: boolean;
}

const KEY = 'plenary.prefs';
const DEFAULTS: Prefs = {
  name: '',
  account: '',
  developmentToken: '',
  timeZone: '',
  language: '',
  chosenLanguage: '',
  theme: 'system',
  camera: '',
  cameraQuality: 'auto',
  microphone: '',
  background: 'none',
  speaker: '',
  audio: { noiseSuppression: 'browser', echoCancellation: true, music: false },
  audioOnly: false,
  cameraOn: true,
  micOn: true,
  layout: 'auto',
  shares: {},
  knockSound: true,
  captions: false,
  captionSize: 'medium',
  singleKeys: true,
};

export function loadPrefs(): Prefs {
  return { ...DEFAULTS, ...(inBrowser.getJson(KEY) as Partial<Prefs> | undefined) };
}

export function savePrefs(change: Partial<Prefs>): void {
  inBrowser.setJson(KEY, { ...loadPrefs(), ...change });
}

const TOKEN = 'plenary.user';
/** Per-meeting secrets in session storage: those from a link's fragment, and the room token. */
const SECRETS = { invitation: 'plenary.invitation.', token: 'plenary.token.', room: 'plenary.room.' };

/** The user token is in session storage, so that a meeting's creator joins it as host. */
export function loadUserToken(): string | undefined {
  return inTab.get(TOKEN);
}

export function saveUserToken(token: string | undefined): void {
  inTab.set(TOKEN, token);
}

/** Forgets a user token that the server no longer accepts, wherever it came from. */
export function forgetUserToken(token: string): void {
  if (loadPrefs().developmentToken === token) savePrefs({ developmentToken: '' });
  inTab.removeIf((key) => inTab.get(key) === token);
}

/**
 * Stores a meeting's invitation, user token or room token in this tab. Returns `latest`, or else the stored value. A
 * link's user token is used only for this meeting, since anyone could have created the link.
 */
export function rememberSecret(
  kind: keyof typeof SECRETS,
  meeting: string,
  latest: string | undefined,
): string | undefined {
  const key = SECRETS[kind] + meeting;
  if (latest !== undefined) inTab.set(key, latest);
  return latest ?? inTab.get(key);
}

const CONSENT = 'plenary.consent.';

/** The recording consent given on the pre-join page in this tab, which is preselected after a reload. */
export function loadConsent(meeting: string): boolean | undefined {
  const answer = inTab.get(CONSENT + meeting);
  return answer === undefined ? undefined : answer === 'yes';
}

export function saveConsent(meeting: string, agrees: boolean): void {
  inTab.set(CONSENT + meeting, agrees ? 'yes' : 'no');
}

/** Clears this tab's secrets and recording consent for a meeting. */
export function forgetMeeting(meeting: string): void {
  for (const prefix of [...Object.values(SECRETS), CONSENT]) inTab.set(prefix + meeting, undefined);
}

/** The next user of this browser must not get the background images. A blur takes their place, which still hides the room. */
export function forgetOwnImages(): void {
  if (loadPrefs().background.startsWith('own-')) savePrefs({ background: 'strong' });
  try {
    // Not imported from `own-images.ts`, which would add a shared chunk to the first page's list of files.
    indexedDB.deleteDatabase('plenary.backgrounds');
  } catch {
    // Storage is disabled, so there are none.
  }
}

const RETURN = 'plenary.return';

/** Stores the path to return to after signing in. */
export function saveReturnPath(path: string): void {
  inTab.set(RETURN, path);
}

/** Returns and clears the saved path. */
export function takeReturnPath(): string | undefined {
  const path = inTab.get(RETURN);
  inTab.set(RETURN, undefined);
  return path;
}
