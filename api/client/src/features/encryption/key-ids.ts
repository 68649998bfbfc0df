// The key id in a frame's header names the sender and the key: the sender's CSRC, then the low byte of the epoch.
// Receivers compute the id of each key that they get, so nobody can choose one that belongs to someone else.

const EPOCHS = 256;

export function keyIdOf(csrc: number, epoch: number): number {
  return csrc * EPOCHS + (epoch % EPOCHS);
}

/** The CSRC of the participant whose key this is. */
export function ownerOf(keyId: number): number {
  return Math.floor(keyId / EPOCHS);
}
