// Explains to the user why a camera, microphone or screen can't be used, and how to fix it.
import { isFramed } from '../storage/store';
import { text } from '../text';

export type DeviceKind = 'camera' | 'microphone';

export const DEVICE_KINDS: readonly DeviceKind[] = ['camera', 'microphone'];

/** A device problem and its remedy, both worded for the user. */
export interface DeviceError {
  cause: string;
  fix: string;
  /** A way to go on that the user must agree to, such as without an effect. */
  alternative?: { label: string; run: () => void };
}

/** `error` is the error from `getUserMedia`, or undefined if the browser has no `mediaDevices`. */
export function explainDeviceError(kind: DeviceKind, error: unknown, browser: string): DeviceError {
  const errors = text.deviceErrors;
  const insecure = { cause: errors.insecurePage(kind), fix: errors.useHttps };
  if (!isNamed(error)) return insecure;
  switch (error.name) {
    case 'NotAllowedError':
      // Chromium says "Permission denied by system" when the operating system refuses.
      if (/system/iu.test(error.message)) return { cause: errors.blockedBySystem(kind), fix: errors.allowInSystem };
      return { cause: errors.blocked(kind), fix: isFramed ? howToAllowInFrame(kind, browser) : howToAllow(browser) };
    case 'NotFoundError':
    case 'OverconstrainedError':
      return { cause: errors.notFound(kind), fix: errors.plugIn };
    case 'NotReadableError':
    case 'AbortError':
      return { cause: errors.inUse(kind), fix: errors.closeOtherApps };
    case 'SecurityError':
      return insecure;
    default:
      return { cause: errors.failed(kind, error.name), fix: errors.chooseAnother };
  }
}

/** `error` is the error from `openScreen`. */
export function explainScreenError(error: unknown): DeviceError {
  const errors = text.screenErrors;
  const { name, message } = isNamed(error) ? error : new Error();
  if (name === 'SecurityError' || /policy/iu.test(message))
    return { cause: errors.blockedByPolicy, fix: errors.openInOwnTab };
  // Firefox reports `NotFoundError` when the operating system denies screen capture.
  if (name === 'NotAllowedError' || name === 'NotFoundError')
    return { cause: errors.blockedBySystem, fix: errors.allowInSystem };
  // Chromium says "Could not start audio source".
  if (/audio/iu.test(message)) return { cause: errors.noSound, fix: errors.shareWithoutSound };
  return { cause: errors.failed(name), fix: errors.chooseAnother };
}

/** The error is the same whether the user or the parent page has refused. Only Chromium reveals which. */
function howToAllowInFrame(kind: DeviceKind, browser: string): string {
  const { featurePolicy } = document as { featurePolicy?: { allowsFeature(name: string): boolean } };
  const [byUser, byParent] = [howToAllow(browser), text.deviceErrors.allowInParent];
  if (featurePolicy === undefined) return `${byUser} ${byParent}`;
  return featurePolicy.allowsFeature(kind) ? byUser : byParent;
}

function howToAllow(browser: string): string {
  const {
    allowInChrome: chrome,
    allowInEdge: edge,
    allowInFirefox: firefox,
    allowInSafari: safari,
    allowInBrowser,
  } = text.deviceErrors;
  const fixes: Partial<Record<string, string>> = { chrome, edge, firefox, safari };
  return fixes[browser] ?? allowInBrowser;
}

function isNamed(error: unknown): error is { name: string; message: string } {
  return typeof error === 'object' && error !== null && 'name' in error && 'message' in error;
}
