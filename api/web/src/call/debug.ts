// `window.plenary`: the state of the call, read-only, for browser tests and bug reports.
//
// There are also performance marks: `plenary:prepared`, `plenary:click-join` and `plenary:first-remote-frame`.
import type { ReceivedSlot } from '@plenary/client';

import type { DrawnElement } from '../features/whiteboards/whiteboards.svelte';
import type { Call } from './call.svelte';
import type { Tile } from './stage/tiles';

export interface DebugTile {
  participant: string;
  source: string;
  name: string;
  /** The mid of the slot that this tile shows; null when it shows none. */
  slotMid: string | null;
  /** The name on the tile. (In the corner, the local tile just says "You".) */
  label: string;
}

export interface Debug {
  state: string;
  participant: string | null;
  /** Number of offers sent on this connection. */
  offers: number;
  slots: readonly ReceivedSlot[];
  tiles: DebugTile[];
  /** The elements of each open whiteboard, by id. Undefined until the editor is ready. */
  whiteboards: Record<string, DrawnElement[] | undefined>;
}

export interface PlenaryHook {
  debug(): Debug;
  /** For `getStats`, for example. */
  readonly pc: RTCPeerConnection | undefined;
}

declare global {
  interface Window {
    plenary?: PlenaryHook;
  }
}

export function installDebug(call: Call): void {
  window.plenary = {
    debug: () => describe(call),
    get pc() {
      return call.meeting.pc;
    },
  };
}

function describe(call: Call): Debug {
  return {
    state: call.phase,
    participant: call.roster.selfId ?? null,
    offers: call.meeting.offers,
    slots: call.slots,
    tiles: call.tiles.map((tile) => ({
      participant: tile.participant,
      source: tile.source,
      name: tile.name,
      slotMid: tile.self ? null : midOf(call, tile),
      label: call.titleOf(tile),
    })),
    whiteboards: Object.fromEntries([...call.whiteboards.editors].map(([id, { drawn }]) => [id, drawn])),
  };
}

function midOf(call: Call, { participant, source }: Tile): string | null {
  const key = call.slotOf(participant, source);
  return call.slots.find((slot) => slot.key === key)?.mid ?? null;
}
