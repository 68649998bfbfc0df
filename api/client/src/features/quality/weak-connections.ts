// The participants whose connection is weak. Pure.
import type { ConnectionChange } from '../../protocol/messages';

export type Weakness = Omit<ConnectionChange, 'participant'>;

/** What is wrong with each weak connection, by participant id. Good connections have no entry. */
export type WeakConnections = ReadonlyMap<string, Weakness>;

export function applyConnectionChanges(known: WeakConnections, changes: readonly ConnectionChange[]): WeakConnections {
  const weak = new Map(known);
  for (const { participant, uplink, downlink, delay } of changes) {
    if (uplink || downlink || delay) weak.set(participant, { uplink, downlink, delay });
    else weak.delete(participant);
  }
  return weak;
}
