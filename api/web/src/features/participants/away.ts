// The "Be right back" status.
import type { Meeting, Member } from '@plenary/client';

import type { DeviceSwitches } from '../../devices/device-switches';
import { ignoreFailedRequest } from '../../rest/errors';

const ATTRIBUTE = 'away';

export function isAway(member: Member | undefined): boolean {
  return member?.attributes?.[ATTRIBUTE] !== undefined;
}

/** Sets the away status and turns off microphone and camera, or clears the status. */
export async function toggleAway(meeting: Meeting, devices: DeviceSwitches): Promise<void> {
  if (isAway(meeting.me)) return endAway(meeting);
  // Mute only if the status was set. Otherwise, the others wouldn't know why the user is silent.
  if (await setAway(meeting, 'yes')) await Promise.all([devices.setMic(false), devices.setCamera(false)]);
}

/** Clears the away status, if it is set. */
export async function endAway(meeting: Meeting): Promise<void> {
  if (isAway(meeting.me)) await setAway(meeting, null);
}

/** Returns whether the server accepted the change. */
async function setAway(meeting: Meeting, value: string | null): Promise<boolean> {
  try {
    await meeting.setAttributes({ [ATTRIBUTE]: value });
    return true;
  } catch (error) {
    ignoreFailedRequest(error);
    return false;
  }
}
