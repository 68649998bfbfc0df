// The user's camera and microphone: opens them, selects devices, turns them on and off.
import {
  browserName,
  deviceToFollow,
  openDevices,
  watchSystemMute,
  type DeviceConstraints,
  type ProcessedTrack,
} from '@plenary/client';
import { tick } from 'svelte';

import type { DeviceState } from '../storage/interrupted-call';
import { loadPrefs, savePrefs, type Prefs } from '../storage/prefs';
import { text } from '../text';
import { AudioProcessing } from './audio-processing.svelte';
import { DEVICE_KINDS, explainDeviceError, type DeviceError, type DeviceKind } from './device-errors';
import { Speaker } from './speaker.svelte';

/** Which devices are turned on. */
type Choice = Pick<Prefs, 'cameraOn' | 'micOn'>;

/** Applies an effect to the track of a device. `signal` is aborted when the effect is no longer needed. */
export type Processor = (raw: MediaStreamTrack, signal: AbortSignal) => Promise<ProcessedTrack>;

const INPUTS: Record<DeviceKind, MediaDeviceKind> = { camera: 'videoinput', microphone: 'audioinput' };

export class LocalMedia {
  /** The tracks to show and publish: a processor's output if there is a processor, else the device's own track. */
  camera = $state.raw<MediaStreamTrack | undefined>();
  microphone = $state.raw<MediaStreamTrack | undefined>();
  /** Whether the user wants the camera on. Its track may not exist yet, so controls show `isOn` instead. */
  cameraOn = $state(true);
  micOn = $state(true);
  cameraError = $state.raw<DeviceError | undefined>();
  microphoneError = $state.raw<DeviceError | undefined>();
  cameraId = $state('');
  microphoneId = $state('');
  /** Whether `open` is waiting for the user's permission or for a device. */
  opening = $state(false);
  /** Whether the system has muted a device, as during a telephone call. The device stays open, but has no track. */
  readonly mutedBySystem = $state<Record<DeviceKind, boolean>>({ camera: false, microphone: false });
  /** Called when a track is replaced, removed, muted or unmuted. */
  onchange: ((kind: DeviceKind) => void) | undefined;
  /** Called when another device is used because one was plugged in or removed. */
  onswitch: ((kind: DeviceKind | 'speaker', name: string) => void) | undefined;
  /** Whether audio-only mode is on. Turning on the camera ends it. */
  audioOnly = $state(false);
  readonly speaker = new Speaker();
  readonly audio: AudioProcessing;
  #devices = $state.raw<MediaDeviceInfo[]>([]);
  /** The devices' own tracks. */
  readonly #raw = $state<Partial<Record<DeviceKind, MediaStreamTrack | undefined>>>({});
  readonly #constraints: DeviceConstraints = {};
  readonly #processors: Partial<Record<DeviceKind, Processor | undefined>> = {};
  /** Stops each device's processor, whether it is starting or running. */
  readonly #processing: Partial<Record<DeviceKind, AbortController>> = {};
  readonly #stopWatching: Partial<Record<DeviceKind, () => void>> = {};
  /** The pending request for each device. Results of older requests are discarded. */
  readonly #requests = $state<Record<DeviceKind, symbol | undefined>>({ camera: undefined, microphone: undefined });
  /** Tracks that arrive after `close` are stopped. */
  #closed = false;
  /** The user's saved on/off preference for new meetings. It is not affected when a host turns a device off. */
  #chosen: Choice;

  constructor() {
    const { cameraOn, micOn, camera, microphone, audioOnly } = loadPrefs();
    this.#chosen = { cameraOn, micOn };
    this.audioOnly = audioOnly;
    this.cameraOn = cameraOn && !audioOnly;
    this.micOn = micOn;
    this.cameraId = camera;
    this.microphoneId = microphone;
    this.audio = new AudioProcessing((constraints, processor) => {
      void this.setConstraints('microphone', constraints);
      this.setProcessor('microphone', processor);
    });
  }

  get state(): DeviceState {
    const { microphoneId, cameraId } = this;
    return { micOn: this.isOn('microphone'), cameraOn: this.isOn('camera'), microphoneId, cameraId };
  }

  /** Opens the devices that the user wants, unless `state` says otherwise, with a single permission prompt. */
  async open(state?: Partial<DeviceState>): Promise<void> {
    this.opening = true;
    this.#closed = false;
    Object.assign(this, this.#chosen, state);
    this.cameraOn &&= !this.audioOnly;
    try {
      if (this.cameraOn) await this.#openBoth();
      else await this.#openOne('microphone');
      await this.listDevices();
    } finally {
      this.opening = false;
    }
  }

  /** Takes the place of `open` for a webinar's audience. A device opens, with its prompt, only when it is turned on. */
  async openLater(): Promise<void> {
    this.#closed = false;
    this.release();
    await this.listDevices();
  }

  /** Turns both devices off and closes them, so that the browser's indicator goes out. They can be turned on again. */
  release(): void {
    this.micOn = this.cameraOn = false;
    for (const kind of DEVICE_KINDS) {
      this.#requests[kind] = undefined;
      this.#setError(kind, undefined);
      this.#setTrack(kind, undefined);
    }
  }

  /** Whether a device is sending, or about to. */
  isOn(kind: DeviceKind): boolean {
    return this.#isWanted(kind) && (this[kind] !== undefined || this.isStarting(kind));
  }

  /** Whether a device is on, but not sending yet. */
  isPending(kind: DeviceKind): boolean {
    return this.isOn(kind) && this[kind] === undefined;
  }

  /** Whether the browser is asking for permission or starting a device, or its processor is starting. */
  isStarting(kind: DeviceKind): boolean {
    return this.#requests[kind] !== undefined || (this.#input(kind) !== undefined && this[kind] === undefined);
  }

  /** The device's own track, for its label and capabilities. It must not be shown or published. */
  rawTrack(kind: DeviceKind): MediaStreamTrack | undefined {
    return this.#raw[kind];
  }

  /**
   * Passes the device's current and future tracks through `processor`, or through none. Nothing is shown or published
   * until the processor is ready. If it fails, the device is closed with an error.
   */
  setProcessor(kind: DeviceKind, processor: Processor | undefined): void {
    if (processor === this.#processors[kind]) return;
    this.#processors[kind] = processor;
    // The previous processor may have been the cause of an error, so try again.
    if (this.#errorOf(kind) === undefined || this.mutedBySystem[kind]) this.#process(kind);
    else if (this.#isWanted(kind) && !this.#closed) void this.#openOne(kind);
  }

  /** Overrides the default constraints of a device, and restarts the device if it is open. */
  async setConstraints(kind: DeviceKind, extra: MediaTrackConstraints): Promise<void> {
    if (JSON.stringify(extra) === JSON.stringify(this.#constraints[kind] ?? {})) return;
    this.#constraints[kind] = extra;
    if (this.#raw[kind] !== undefined || this.isStarting(kind)) await this.#restart(kind);
  }

  async listDevices(): Promise<void> {
    if (!hasMediaDevices()) return;
    this.#devices = await navigator.mediaDevices.enumerateDevices();
    void this.speaker.update(this.#devices);
  }

  /** Call this when a device is plugged in or removed. See `deviceToFollow` for the rules. */
  async followDevices(): Promise<void> {
    const [before, speakers] = [this.#devices, this.speaker.devices];
    await this.listDevices();
    if (this.#closed || this.opening) return;
    const speaker = deviceToFollow(speakers, this.speaker.devices, this.speaker.chosen);
    if (speaker !== undefined && speakers.length > 0) this.onswitch?.('speaker', speaker.label);
    await Promise.all(DEVICE_KINDS.map((kind) => this.#follow(kind, before)));
  }

  /** The devices to choose from. */
  devicesOf(kind: DeviceKind): MediaDeviceInfo[] {
    return this.#devices.filter((device) => device.kind === INPUTS[kind] && device.deviceId !== '');
  }

  /** The id of the device that is open, or else of the chosen one. */
  selectedId(kind: DeviceKind): string {
    return this.#raw[kind]?.getSettings().deviceId ?? this.#chosenId(kind);
  }

  /** Whether a device of this kind exists. Browsers reveal this even without permission. */
  hasDevice(kind: DeviceKind): boolean {
    return this.#devices.some((device) => device.kind === INPUTS[kind]);
  }

  async selectDevice(kind: DeviceKind, id: string): Promise<void> {
    if (kind === 'camera') this.cameraId = id;
    else this.microphoneId = id;
    savePrefs(kind === 'camera' ? { camera: id } : { microphone: id });
    if (kind === 'microphone' || this.cameraOn) await this.#openOne(kind);
    // Cancel the pending request, since the previous camera may still be starting.
    else this.#requests.camera = undefined;
  }

  /** Remembers for the next meeting that the user has turned a device on or off. */
  remember(choice: Partial<Choice>): void {
    this.#chosen = { ...this.#chosen, ...choice };
    savePrefs(choice);
  }

  /** Muting keeps the microphone open, so that unmuting is instant. */
  async setMic(on: boolean): Promise<void> {
    this.micOn = on;
    if (this.microphone !== undefined) this.microphone.enabled = on;
    this.onchange?.('microphone');
    if (on && this.microphone === undefined && !this.isStarting('microphone')) await this.#openOne('microphone');
  }

  /** Turning the camera off closes it, so that its light goes out. */
  async setCamera(on: boolean): Promise<void> {
    this.cameraOn = on;
    if (on) this.setAudioOnly(false);
    if (!on) this.#setTrack('camera', undefined);
    else if (this.camera === undefined && !this.isStarting('camera')) await this.#openOne('camera');
  }

  setAudioOnly(on: boolean): void {
    if (on === this.audioOnly) return;
    this.audioOnly = on;
    savePrefs({ audioOnly: on });
    if (on) void this.setCamera(false);
    this.onchange?.('camera');
  }

  /**
   * Turns off the devices that failed. The controls already show them as off, so selecting another device must not
   * turn them on.
   */
  turnOffFailed(): void {
    if (this.cameraError !== undefined) void this.setCamera(false);
    if (this.microphoneError !== undefined) this.micOn = false;
  }

  /** Closes a device whose processor has failed. */
  fail(kind: DeviceKind, error: DeviceError): void {
    this.#setTrack(kind, undefined);
    this.#setError(kind, error);
  }

  close(): void {
    this.#closed = true;
    this.#setTrack('camera', undefined);
    this.#setTrack('microphone', undefined);
  }

  async #follow(kind: DeviceKind, before: readonly MediaDeviceInfo[]): Promise<void> {
    const ofKind = (devices: readonly MediaDeviceInfo[]): MediaDeviceInfo[] =>
      devices.filter((device) => device.kind === INPUTS[kind]);
    const next = deviceToFollow(ofKind(before), ofKind(this.#devices), this.#chosenId(kind));
    // A muted microphone is still open, or has failed, unless it was released.
    const isInUse = kind === 'camera' ? this.cameraOn : this.micOn || this.#raw[kind] || this.microphoneError;
    if (next === undefined || !isInUse) return;
    const open = this.#raw[kind]?.getSettings();
    if (open?.deviceId === next.deviceId && open.groupId === next.groupId) return;
    // The controls show a missing microphone as muted. So only an immediate replacement for a removed one may be live.
    const isReplacement = ofKind(this.#devices).length < ofKind(before).length;
    if (kind === 'microphone' && this.microphoneError !== undefined && !isReplacement) this.micOn = false;
    await this.#restart(kind);
    const label = this.#raw[kind]?.label;
    if (label !== undefined) this.onswitch?.(kind, label);
  }

  /** Closes the device first, because Chromium would reuse an open one with its old size and audio processing. */
  async #restart(kind: DeviceKind): Promise<void> {
    // The device counts as starting already when `onchange` reports that its track is gone.
    const request = (this.#requests[kind] = Symbol());
    this.#setTrack(kind, undefined);
    // Level meters keep the device open with their clones of its track until the page has updated.
    await tick();
    if (this.#requests[kind] === request) await this.#openOne(kind);
  }

  async #openBoth(): Promise<void> {
    const request = Symbol();
    for (const kind of DEVICE_KINDS) this.#requests[kind] = request;
    try {
      const stream = await openDevices({ microphone: this.microphoneId, camera: this.cameraId }, this.#constraints);
      this.#opened('microphone', request, stream.getAudioTracks()[0]);
      this.#opened('camera', request, stream.getVideoTracks()[0]);
    } catch (error) {
      const denied = await justDenied(error);
      const awaited = DEVICE_KINDS.filter((kind) => this.#requests[kind] === request);
      await Promise.all(
        awaited.map(async (kind) => (denied.includes(kind) ? this.#failed(kind, request, error) : this.#openOne(kind))),
      );
    }
  }

  async #openOne(kind: DeviceKind): Promise<void> {
    const request = Symbol();
    this.#requests[kind] = request;
    if (!hasMediaDevices()) return this.#failed(kind, request, undefined);
    const wanted = kind === 'camera' ? { camera: this.cameraId } : { microphone: this.microphoneId };
    try {
      const stream = await openDevices(wanted, this.#constraints).catch((error: unknown) => {
        const previous = this.#input(kind);
        if (previous === undefined || this.#requests[kind] !== request || (error as Error).name !== 'NotReadableError')
          throw error;
        // Stop the old device first, because phones can open only one camera at a time.
        this.#processing[kind]?.abort();
        previous.stop();
        return openDevices(wanted, this.#constraints);
      });
      this.#opened(kind, request, stream.getTracks()[0]);
    } catch (error) {
      this.#failed(kind, request, error);
    }
    // Permission unlocks the device list. Don't await it: the browser may wait until the page has focus.
    void this.listDevices();
  }

  #opened(kind: DeviceKind, request: symbol, track: MediaStreamTrack | undefined): void {
    if (this.#requests[kind] !== request) return track?.stop();
    this.#requests[kind] = undefined;
    this.#setTrack(kind, track);
  }

  #failed(kind: DeviceKind, request: symbol, error: unknown): void {
    if (this.#requests[kind] !== request) return;
    this.#requests[kind] = undefined;
    // Keep a track that the system has muted, since it returns when the telephone call ends.
    if (this.mutedBySystem[kind]) return this.#systemMuted(kind, true);
    const hadTrack = this[kind] !== undefined;
    this.#setTrack(kind, undefined);
    this.#setError(kind, explainDeviceError(kind, error, browserName(navigator.userAgent)));
    // A device that was restarting is still published.
    if (!hadTrack) this.onchange?.(kind);
  }

  #setTrack(kind: DeviceKind, track: MediaStreamTrack | undefined): void {
    this.#raw[kind]?.stop();
    this.#stopWatching[kind]?.();
    this.mutedBySystem[kind] = false;
    if (this.#closed || (kind === 'camera' && !this.cameraOn)) {
      // The user turned the device off while it was starting.
      track?.stop();
      track = undefined;
    }
    this.#raw[kind] = track;
    if (track !== undefined) {
      this.#setError(kind, undefined);
      track.onended = () => this.#disconnected(kind, track);
      // The library watches only what is published, and a processor's output is never muted.
      this.#stopWatching[kind] = watchSystemMute(
        track,
        (isMuted) => this.#systemMuted(kind, isMuted),
        () => void (this.#isWanted(kind) && this.#openOne(kind)),
      );
    }
    this.#process(kind);
  }

  #systemMuted(kind: DeviceKind, isMuted: boolean): void {
    const words = text.deviceErrors;
    this.mutedBySystem[kind] = isMuted;
    this.#setError(kind, isMuted ? { cause: words.pausedBySystem(kind), fix: words.endOtherUse } : undefined);
    this.#process(kind);
  }

  /** The device's own track, unless the system has muted it. */
  #input(kind: DeviceKind): MediaStreamTrack | undefined {
    return this.mutedBySystem[kind] ? undefined : this.#raw[kind];
  }

  #process(kind: DeviceKind): void {
    this.#processing[kind]?.abort();
    const [raw, processor] = [this.#input(kind), this.#processors[kind]];
    this.#setOutput(kind, processor === undefined ? raw : undefined);
    if (raw === undefined || processor === undefined) return;
    const { signal } = (this.#processing[kind] = new AbortController());
    processor(raw, signal).then(
      (processed) => {
        if (signal.aborted) return processed.stop();
        signal.addEventListener('abort', () => processed.stop());
        this.#setOutput(kind, processed.track);
      },
      () => {
        if (signal.aborted) return;
        this.#setTrack(kind, undefined);
        this.#setError(kind, { cause: text.deviceErrors.effectFailed, fix: text.deviceErrors.turnOffEffect });
      },
    );
  }

  #setOutput(kind: DeviceKind, track: MediaStreamTrack | undefined): void {
    if (track === this[kind]) return;
    if (track !== undefined && kind === 'microphone') track.enabled = this.micOn;
    this[kind] = track;
    this.onchange?.(kind);
  }

  #disconnected(kind: DeviceKind, track: MediaStreamTrack): void {
    if (this.#raw[kind] !== track) return;
    // Wait for this camera to come back, also if it was only the default one.
    if (kind === 'camera') this.cameraId ||= track.getSettings().deviceId ?? '';
    this.#setTrack(kind, undefined);
    this.#setError(kind, { cause: text.deviceErrors.disconnected(kind), fix: text.deviceErrors.plugInAgain });
  }

  #chosenId(kind: DeviceKind): string {
    return kind === 'camera' ? this.cameraId : this.microphoneId;
  }

  #isWanted(kind: DeviceKind): boolean {
    return kind === 'camera' ? this.cameraOn : this.micOn;
  }

  #errorOf(kind: DeviceKind): DeviceError | undefined {
    return kind === 'camera' ? this.cameraError : this.microphoneError;
  }

  #setError(kind: DeviceKind, error: DeviceError | undefined): void {
    this[kind === 'camera' ? 'cameraError' : 'microphoneError'] = error;
  }
}

/**
 * Returns the devices whose permission prompt the user has just dismissed, so that we don't prompt again. The list is
 * empty if a device is blocked permanently, since the browser then showed no prompt at all. It is also empty if the
 * browser can't report permissions (Firefox before 132, Safari before 16).
 */
async function justDenied(error: unknown): Promise<DeviceKind[]> {
  if (!(error instanceof DOMException) || error.name !== 'NotAllowedError') return [];
  try {
    const states = await Promise.all(
      DEVICE_KINDS.map(async (name) => (await navigator.permissions.query({ name: name as PermissionName })).state),
    );
    return states.includes('denied') ? [] : DEVICE_KINDS.filter((_, index) => states[index] === 'prompt');
  } catch {
    return [];
  }
}

/** Pages without HTTPS have no `navigator.mediaDevices`, although TypeScript's types say that it always exists. */
function hasMediaDevices(): boolean {
  return (navigator.mediaDevices as MediaDevices | undefined) !== undefined;
}
