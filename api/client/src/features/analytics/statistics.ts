// Call statistics, computed from `getStats` reports. Pure.
import type { SourceName } from '../../protocol/messages';

export interface TrackStatistics {
  source: SourceName;
  /** The track's publisher. Absent for local tracks. */
  participant?: string;
  /** The bitrate in bit/s since the previous reading. */
  bitrate: number;
  /** The fraction of packets lost since the previous reading, from 0 to 1. */
  loss: number;
  /** The size and frame rate of video. */
  width?: number;
  height?: number;
  framesPerSecond?: number;
  /** The codec's name, such as `VP8` or `opus`. */
  codec?: string;
  /** Why the browser sends video with a lower size or frame rate. Firefox doesn't tell. */
  limitedBy?: 'cpu' | 'bandwidth';
}

export interface Statistics {
  /** How media reaches the node: directly over UDP or TCP, or through a TURN server. */
  path?: 'udp' | 'tcp' | 'turn';
  /** The round-trip time to the node, in milliseconds. */
  roundTripMs?: number;
  /** The estimated outgoing bandwidth, in bit/s. */
  availableBitrate?: number;
  sent: TrackStatistics[];
  received: TrackStatistics[];
}

/** Looks up the track that an m-line carries. */
export type TrackOf = (mid: string) => { source: SourceName; participant?: string } | undefined;

type Entry = Record<string, unknown>;
interface Counters {
  at: number;
  bytes: number;
  packets: number;
  lost: number;
}

export class StatisticsReader {
  #last = new Map<string, Counters>();
  #connection: object | undefined;

  /** Call this about once a second, with the entries of the connection's `RTCStatsReport`. */
  read(connection: object | undefined, entries: Iterable<Entry>, trackOf: TrackOf): Statistics {
    const all = [...entries];
    // A new connection reuses the ids, but its counters restart from zero.
    const before = connection === this.#connection ? this.#last : new Map<string, Counters>();
    this.#connection = connection;
    this.#last = new Map();
    const pair = selectedPair(all);
    const path = pathOf(byId(all, pair?.['localCandidateId']));
    const roundTrip = numberIn(pair, 'currentRoundTripTime');
    const available = numberIn(pair, 'availableOutgoingBitrate');
    return {
      ...(path !== undefined && { path }),
      ...(roundTrip !== undefined && { roundTripMs: Math.round(roundTrip * 1000) }),
      ...(available !== undefined && { availableBitrate: Math.round(available) }),
      sent: this.#tracks(all, 'outbound-rtp', before, trackOf),
      received: this.#tracks(all, 'inbound-rtp', before, trackOf),
    };
  }

  #tracks(all: Entry[], type: string, before: Map<string, Counters>, trackOf: TrackOf): TrackStatistics[] {
    const tracks = new Map<string, TrackStatistics>();
    for (const entry of all) {
      const mid = entry['mid'];
      const track = entry['type'] === type && typeof mid === 'string' ? trackOf(mid) : undefined;
      // A layer that is switched off keeps its last size.
      if (track === undefined || entry['active'] === false) continue;
      const { bitrate, loss } = this.#rates(entry, all, before);
      const [mimeType, reason] = [byId(all, entry['codecId'])?.['mimeType'], entry['qualityLimitationReason']];
      const [width, height, framesPerSecond] = ['frameWidth', 'frameHeight', 'framesPerSecond'].map((key) =>
        numberIn(entry, key),
      );
      // A screen can have two m-lines.
      const key = JSON.stringify(track);
      const known = tracks.get(key);
      const size = {
        ...(width !== undefined && { width }),
        ...(height !== undefined && { height }),
        ...(framesPerSecond !== undefined && { framesPerSecond }),
      };
      // If a camera has several layers, report the size of the largest.
      const isLarger = known === undefined || (width ?? 0) > (known.width ?? 0);
      tracks.set(key, {
        ...track,
        ...(isLarger ? size : known),
        ...(typeof mimeType === 'string' && { codec: mimeType.replace(/^.*\//u, '') }),
        ...((reason === 'cpu' || reason === 'bandwidth') && { limitedBy: reason }),
        bitrate: bitrate + (known?.bitrate ?? 0),
        loss: Math.max(loss, known?.loss ?? 0),
      });
    }
    return [...tracks.values()];
  }

  #rates(entry: Entry, all: Entry[], before: Map<string, Counters>): { bitrate: number; loss: number } {
    // For outgoing tracks, the loss comes from receiver reports.
    const report =
      entry['type'] === 'outbound-rtp'
        ? all.find((one) => one['type'] === 'remote-inbound-rtp' && one['localId'] === entry['id'])
        : entry;
    const now: Counters = {
      at: numberIn(entry, 'timestamp') ?? 0,
      bytes: numberIn(entry, 'bytesSent') ?? numberIn(entry, 'bytesReceived') ?? 0,
      packets: numberIn(entry, 'packetsSent') ?? numberIn(entry, 'packetsReceived') ?? 0,
      lost: numberIn(report, 'packetsLost') ?? 0,
    };
    const id = String(entry['id']);
    this.#last.set(id, now);
    const last = before.get(id);
    if (last === undefined || now.at <= last.at) return { bitrate: 0, loss: 0 };
    const [packets, lost] = [now.packets - last.packets, Math.max(0, now.lost - last.lost)];
    // The count of sent packets includes lost packets; the count of received packets doesn't.
    const total = entry['type'] === 'outbound-rtp' ? packets : packets + lost;
    return {
      bitrate: Math.round(((now.bytes - last.bytes) * 8000) / (now.at - last.at)),
      loss: total === 0 ? 0 : Math.min(1, lost / total),
    };
  }
}

/** The network path in use. Firefox marks it, and other browsers name it in the transport. */
function selectedPair(all: Entry[]): Entry | undefined {
  const pairs = all.filter((entry) => entry['type'] === 'candidate-pair');
  return (
    byId(pairs, all.find((entry) => entry['type'] === 'transport')?.['selectedCandidatePairId']) ??
    pairs.find((pair) => pair['selected'] === true) ??
    pairs.find((pair) => pair['nominated'] === true && pair['state'] === 'succeeded')
  );
}

function pathOf(candidate: Entry | undefined): Statistics['path'] {
  if (candidate === undefined) return undefined;
  if (candidate['candidateType'] === 'relay' || candidate['relayProtocol'] !== undefined) return 'turn';
  return candidate['protocol'] === 'tcp' ? 'tcp' : 'udp';
}

function byId(all: Entry[], id: unknown): Entry | undefined {
  return id === undefined ? undefined : all.find((entry) => entry['id'] === id);
}

function numberIn(entry: Entry | undefined, key: string): number | undefined {
  const value = entry?.[key];
  return typeof value === 'number' ? value : undefined;
}
