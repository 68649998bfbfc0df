// The actions that both a button and a shortcut run.
import type { Call } from '../call.svelte';

export function toggleMic({ devices }: Call): void {
  void devices.chooseMic(!devices.media.isOn('microphone'));
}

export function toggleCamera({ devices }: Call): void {
  void devices.chooseCamera(!devices.media.isOn('camera'));
}

export function toggleScreen({ devices }: Call): void {
  void devices.shareScreen(devices.screen.video === undefined);
}

export function toggleRealTimeText(call: Call): void {
  call.focusesRealTimeText = call.isRealTimeTextOpen = !call.isRealTimeTextOpen;
}

export function toggleMenu(call: Call, menu: Call['openMenu']): void {
  call.openMenu = call.openMenu === menu ? undefined : menu;
}

/** Enters or exits full screen. Browsers may refuse, and iPhones have no full screen for pages. */
export function setFullScreen(on: boolean): void {
  if (!document.fullscreenEnabled || on === (document.fullscreenElement !== null)) return;
  (on ? document.documentElement.requestFullscreen() : document.exitFullscreen()).catch(() => undefined);
}

export function toggleFullScreen(): void {
  setFullScreen(document.fullscreenElement === null);
}
