// The reactive state of the sound, for a user who may be in the call with two devices.
import { firstDeviceOf, type ReceivedStream } from '@plenary/client';

import type { Call } from '../call.svelte';
import { claimOf, hasSound, partnerOf } from './sound';

export class SoundState {
  /** This page has joined in addition to another device. */
  isSecondDevice = $state(false);
  readonly otherDevice = $derived.by(() => {
    const { self, participants } = this.call.roster;
    return self && partnerOf(self, participants);
  });
  /** Whether this device has the microphone and the speakers. */
  readonly isHere = $derived.by(() => {
    const { self, isPartial } = this.call.roster;
    if (self === undefined) return !this.isSecondDevice;
    if (this.otherDevice) return hasSound(self, this.otherDevice);
    // The first device has left, unless this attendee's roster may be leaving it out.
    const mayBeHidden = self.role === 'attendee' && (isPartial || this.call.webinar.isWebinar);
    return firstDeviceOf(self) === undefined || !mayBeHidden;
  });

  constructor(private readonly call: Call) {}

  /** Whether to play a slot. The other device is within earshot, so it is never played. */
  plays({ key, audible }: ReceivedStream): boolean {
    const other = this.otherDevice?.id;
    const isOther = this.call.slots.some((slot) => other && slot.key === key && slot.shown?.participant === other);
    return audible && this.isHere && !isOther;
  }

  /** Moves the sound to this device. If that fails, the microphone stays off. */
  async take(): Promise<void> {
    if (this.isHere) return;
    const { otherDevice: other, call } = this;
    const claim = other && call.meeting.setAttributes({ sound: String(claimOf(other) + 1) });
    const isTaken = await claim?.then(
      () => true,
      () => false,
    );
    if (isTaken !== true) await call.devices.setMic(false);
  }
}
