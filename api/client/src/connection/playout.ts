// Sets the jitter buffer targets of the slots.
//
// Browsers size their buffers for jitter, so a clean link needs no target. We add what they don't provide in time:
// room for repairs (`repair-delay.ts`), and lip sync (`lip-sync.ts`).
import type { SlotKind } from '../media/slots';
import { LipSync } from './lip-sync';
import { COPY_DELAY_MS, RepairDelay, type LossSample } from './repair-delay';

/** The round trip is the minimum of this many samples, 15 s, because a queue delays the original packets as well. */
const ROUND_TRIP_SAMPLES = 60;
/** For browsers that don't report the round trip. */
const DEFAULT_ROUND_TRIP_MS = 80;
/** The target of a video that waits for retransmissions includes the time to decode and render a frame. */
const RENDER_MS = 20;
/** The lead that video may keep. It saves delay while only audio waits for copies, but retransmissions need that time. */
const LEAD_MS = { clean: 20, copies: 25, retransmissions: 0 };
/** Targets are multiples of this, because each change blocks the page until the browser's media thread has made it. */
const RESOLUTION_MS = 5;
/** A sample with fewer audio packets includes a pause, which browsers count as concealment, too. */
const SPEECH_PACKETS = 8;
/** Opus is decoded at 48 kHz. */
const AUDIO_SAMPLES_PER_MS = 48;

type Counter =
  | 'packetsReceived'
  | 'packetsLost'
  | 'nackCount'
  | 'concealmentEvents'
  | 'concealedSamples'
  | 'silentConcealedSamples'
  | 'freezeCount';

/** The fields that are read from an entry of `getStats`. */
export interface PlayoutStats extends Partial<Record<Counter, number>> {
  type: string;
  mid?: string;
  trackIdentifier?: string;
  /** The capture time of the media being played. Browsers keep advancing it for an idle slot. */
  estimatedPlayoutTimestamp?: number;
  nominated?: boolean;
  /** In seconds. */
  currentRoundTripTime?: number;
}

/** The audio slot and the video slot with the same index, which browsers keep in sync. */
interface Pair extends Partial<Record<SlotKind, RTCRtpTransceiver>> {
  repair: RepairDelay;
  sync: LipSync;
}

export class Playout {
  readonly #pairs: Pair[] = [];
  /** The previous sample. */
  #inbound: PlayoutStats[] = [];
  #roundTrips: number[] = [];

  constructor(private readonly minDelayMs: number) {}

  add(kind: SlotKind, transceiver: RTCRtpTransceiver): void {
    let pair = this.#pairs.find((one) => one[kind] === undefined);
    if (pair === undefined) this.#pairs.push((pair = { repair: new RepairDelay(), sync: new LipSync() }));
    pair[kind] = transceiver;
    this.#apply(pair);
  }

  /** Takes the connection's statistics, four times a second. */
  update(stats: PlayoutStats[]): void {
    const roundTripMs = this.#roundTripMs(stats);
    const before = this.#inbound;
    this.#inbound = stats.filter(({ type }) => type === 'inbound-rtp');
    const sample = (slot?: RTCRtpTransceiver): SlotSample =>
      slot ? sampleOf(entryOf(slot, before), entryOf(slot, this.#inbound)) : sampleOf();
    for (const pair of this.#pairs) {
      const [audio, video] = [sample(pair.audio), sample(pair.video)];
      const [received, lost] = [audio.received + video.received, audio.lost + video.lost];
      pair.repair.update({ ...audio, received, lost, freezes: video.freezes }, roundTripMs);
      const { ms } = pair.repair;
      const maxLeadMs = ms > COPY_DELAY_MS ? LEAD_MS.retransmissions : ms > 0 ? LEAD_MS.copies : LEAD_MS.clean;
      if (audio.received === 0 || video.received === 0) pair.sync.idle();
      else if (audio.playing && video.playing) pair.sync.update(video.playing - audio.playing, maxLeadMs);
      else pair.sync.guess(ms > 0 || this.minDelayMs > 0);
      this.#apply(pair);
    }
  }

  #roundTripMs(stats: PlayoutStats[]): number {
    const current = stats.flatMap((entry) => (entry.nominated === true ? (entry.currentRoundTripTime ?? []) : []));
    this.#roundTrips = [...this.#roundTrips, ...current].slice(-ROUND_TRIP_SAMPLES);
    return this.#roundTrips.length > 0 ? Math.min(...this.#roundTrips) * 1000 : DEFAULT_ROUND_TRIP_MS;
  }

  #apply({ audio, video, repair, sync: { shiftMs } }: Pair): void {
    const delayMs = Math.max(repair.ms, this.minDelayMs);
    setTarget(audio, delayMs + Math.max(-shiftMs, 0));
    setTarget(video, delayMs + (delayMs > COPY_DELAY_MS ? RENDER_MS : 0) + Math.max(shiftMs, 0));
  }
}

interface SlotSample extends LossSample {
  /** The capture time of the media being played. */
  playing: number | undefined;
}

/** Older browsers report no mid. */
function entryOf(slot: RTCRtpTransceiver, inbound: PlayoutStats[]): PlayoutStats | undefined {
  return inbound.find(({ mid, trackIdentifier }) =>
    mid ? mid === slot.mid : trackIdentifier === slot.receiver.track.id,
  );
}

function sampleOf(before?: PlayoutStats, now?: PlayoutStats): SlotSample {
  const growth = (counter: Counter): number => Math.max((now?.[counter] ?? 0) - (before?.[counter] ?? 0), 0);
  const received = growth('packetsReceived');
  const isSpeech = received + growth('packetsLost') >= SPEECH_PACKETS;
  const concealments = isSpeech ? growth('concealmentEvents') : 0;
  return {
    received,
    concealments,
    concealedMs: isSpeech ? (growth('concealedSamples') - growth('silentConcealedSamples')) / AUDIO_SAMPLES_PER_MS : 0,
    // A packet that arrives late is taken off `packetsLost` again.
    lost: Math.max(growth('packetsLost'), growth('nackCount'), concealments),
    freezes: growth('freezeCount'),
    playing: now?.estimatedPlayoutTimestamp,
  };
}

/** Browsers without `jitterBufferTarget` ignore it. */
function setTarget(slot: RTCRtpTransceiver | undefined, ms: number): void {
  const receiver = slot?.receiver as { jitterBufferTarget?: number | null } | undefined;
  const target = Math.round(ms / RESOLUTION_MS) * RESOLUTION_MS;
  if (receiver !== undefined && (receiver.jitterBufferTarget ?? 0) !== target) receiver.jitterBufferTarget = target;
}
