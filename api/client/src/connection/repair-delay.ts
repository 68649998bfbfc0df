// How long a slot's jitter buffer waits for repairs. Pure; times are counted in samples, four a second.
//
// Loss alone gets the time for one redundant copy of audio. The buffer waits for retransmissions once repairs are late.
import { clamp } from './lip-sync';

/** Below this loss, audio redundancy and a late frame now and then disturb less than a longer delay. */
const MIN_LOSS = 0.025;
/** Less loss keeps the delay: duplicates of audio packets that arrive in time hide most of it from the statistics. */
const MIN_HELD_LOSS = 0.008;
/** This many lost packets after a silence were an outage. No buffer helps with that, so its repairs don't count. */
const OUTAGE = { packets: 25, samples: 8 };
/** The weight of a sample in the average loss, and the most that it counts. One gap alone stays below `MIN_LOSS`. */
const LOSS_WEIGHT = 1 / 8;
const MAX_SAMPLE_LOSS = 0.12;
/** The time for one redundant copy of an audio frame. */
export const COPY_DELAY_MS = 45;
/**
 * Lateness is a leaky bucket of concealed audio. It drains by 0.8 % of the time, since some frames stay lost whatever the
 * buffer. One freeze alone does not fill it. Loss beyond `MAX_SAMPLE_LOSS` counts too, because it soon freezes video.
 */
const LATENESS_MS = { full: 120, leak: 2, perFreeze: 80, perExcessPacket: 15 };
/**
 * How long the buffer waits for retransmissions after the bucket was full, if the loss goes on. Waiting removes the
 * lateness that shows its need, so each later wait in the same lossy period is twice as long.
 */
const WAIT_SAMPLES = 120;
/** A frame that is this late is a freeze. */
const FREEZE_MS = 150;
/** A gap is noticed when the next packet arrives, and is filled a round trip later. */
const DETECTION_MS = 30;
/** The least wait after late repairs, whatever the round trip. */
const MIN_DELAY_MS = 60;
/** The minimum grows while audio is still concealed, up to the last redundant copy of a frame. */
const CONCEALMENT = { stepMs: 15, maxMs: 120 };
/** It also grows with each freeze. */
const FREEZE = { stepMs: 30, maxMs: 150 };
/** The wait for repairs on a publisher's uplink, whose round trip we don't know. The second applies if video freezes again. */
const UPLINK_DELAY_MS = { first: 140, second: 200 };
/** A longer delay would disturb the conversation. */
const MAX_DELAY_MS = 300;
/** How long the delay stays after the loss has ended. */
const HOLD_SAMPLES = 40;
/** The change per sample. A larger rise would look like a freeze, and audio can catch up only slowly. */
const STEP_MS = { up: 65, down: 10 };

/** What has happened since the previous sample. */
export interface LossSample {
  received: number;
  lost: number;
  concealments: number;
  concealedMs: number;
  freezes: number;
}

export class RepairDelay {
  ms = 0;
  #loss = 0;
  #minMs = MIN_DELAY_MS;
  #hold = 0;
  #latenessMs = 0;
  #wait = 0;
  #nextWait = WAIT_SAMPLES;
  #uplinkWait = 0;
  #wasSilent = false;
  #ignoredSamples = 0;

  update(sample: LossSample, roundTripMs: number): void {
    const { received, lost, concealments, freezes } = sample;
    if (this.#wasSilent && lost >= OUTAGE.packets) this.#ignoredSamples = OUTAGE.samples;
    this.#wasSilent = received === 0;
    const isOutage = this.#ignoredSamples-- > 0 || this.#wasSilent;
    const loss = isOutage ? 0 : lost / (received + lost);
    this.#loss += (Math.min(loss, MAX_SAMPLE_LOSS) - this.#loss) * LOSS_WEIGHT;
    this.#hold--;
    if (this.#loss >= (this.ms > 0 && loss > 0 ? MIN_HELD_LOSS : MIN_LOSS)) {
      this.#hold = HOLD_SAMPLES;
      const { stepMs, maxMs } = freezes > 0 ? FREEZE : CONCEALMENT;
      const wasTooShort = freezes + concealments > 0 && this.ms >= this.#minMs;
      if (wasTooShort && this.#minMs < maxMs) this.#minMs = Math.min(this.#minMs + stepMs, maxMs);
    }
    // Lateness counts from the first gap on, so that the freeze that begins a lossy period need not be repeated.
    if (this.#hold <= 0 && this.#loss < MIN_HELD_LOSS) {
      this.#latenessMs = this.#wait = 0;
      this.#nextWait = WAIT_SAMPLES;
    } else if (!isOutage) this.#updateLateness(sample, roundTripMs);
    const waits = this.#wait-- > 0;
    if (this.#wait === 0) this.#nextWait *= 2;
    // Heavy loss renews the wait, but is no reason to keep the delay for an uplink.
    if (this.#uplinkWait-- === 0 || !waits) this.#minMs = MIN_DELAY_MS;
    const needed = waits ? clamp(roundTripMs + DETECTION_MS, this.#minMs, MAX_DELAY_MS) : COPY_DELAY_MS;
    this.ms = clamp(this.#hold > 0 ? needed : 0, this.ms - STEP_MS.down, this.ms + STEP_MS.up);
  }

  #updateLateness({ received, lost, concealedMs, freezes }: LossSample, roundTripMs: number): void {
    const { full, leak, perFreeze, perExcessPacket } = LATENESS_MS;
    const excess = Math.max(lost - (received + lost) * MAX_SAMPLE_LOSS, 0);
    const growthMs = concealedMs + freezes * perFreeze + excess * perExcessPacket - leak;
    this.#latenessMs = clamp(this.#latenessMs + growthMs, 0, full);
    const repairMs = roundTripMs + DETECTION_MS;
    // Even a second retransmission on our own link would have been in time, so the loss is probably the publisher's.
    const isUplink = freezes > 0 && repairMs + roundTripMs < FREEZE_MS;
    const { first, second } = UPLINK_DELAY_MS;
    if (isUplink) [this.#minMs, this.#uplinkWait] = [this.ms < first ? first : second, this.#nextWait];
    // On a long path, every retransmission would be a freeze.
    if (isUplink || repairMs > FREEZE_MS || this.#latenessMs === full) this.#wait = this.#nextWait;
  }
}
