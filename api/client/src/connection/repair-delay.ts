// How long a slot's jitter buffer waits for retransmissions. Pure; times are counted in samples, four a second.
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
/** A gap is noticed when the next packet arrives, and is filled a round trip later. */
const DETECTION_MS = 30;
/** The time for redundant audio, whatever the round trip. */
const MIN_DELAY_MS = 60;
/** The minimum grows while audio is still concealed, up to the last redundant copy of a frame. */
const CONCEALMENT = { stepMs: 15, maxMs: 120 };
/** It also grows with each freeze: repairs on a publisher's uplink take that link's round trips, which we don't know. */
const FREEZE = { stepMs: 30, maxMs: 150 };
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
  freezes: number;
}

export class RepairDelay {
  ms = 0;
  #loss = 0;
  #minMs = MIN_DELAY_MS;
  #hold = 0;
  #wasSilent = false;
  #ignoredSamples = 0;

  update({ received, lost, concealments, freezes }: LossSample, roundTripMs: number): void {
    if (this.#wasSilent && lost >= OUTAGE.packets) this.#ignoredSamples = OUTAGE.samples;
    this.#wasSilent = received === 0;
    const loss = this.#ignoredSamples-- > 0 || this.#wasSilent ? 0 : lost / (received + lost);
    this.#loss += (Math.min(loss, MAX_SAMPLE_LOSS) - this.#loss) * LOSS_WEIGHT;
    if (this.#loss >= (this.ms > 0 && loss > 0 ? MIN_HELD_LOSS : MIN_LOSS)) {
      this.#hold = HOLD_SAMPLES;
      const { stepMs, maxMs } = freezes > 0 ? FREEZE : CONCEALMENT;
      const wasTooShort = freezes + concealments > 0 && this.ms >= this.#minMs;
      if (wasTooShort && this.#minMs < maxMs) this.#minMs = Math.min(this.#minMs + stepMs, maxMs);
    } else if (--this.#hold <= 0) {
      this.#minMs = MIN_DELAY_MS;
    }
    const needed = clamp(roundTripMs + DETECTION_MS, this.#minMs, MAX_DELAY_MS);
    this.ms = clamp(this.#hold > 0 ? needed : 0, this.ms - STEP_MS.down, this.ms + STEP_MS.up);
  }
}
