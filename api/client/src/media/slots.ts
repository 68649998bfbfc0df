// Tracks the participant in each receive slot, and the moment at which its video actually switches. Pure apart from
// the clock.
//
// The server announces a slot's new source with the RTP timestamp of the source's first packet. At that moment, the
// screen still shows the previous source. So an announcement takes effect when a frame with that timestamp or later is
// displayed. Announcements can arrive late, but the packets' CSRC also identifies the participant (`gate.ts`).
import type { SlotAnnouncement, SourceName } from '../protocol/messages';
import { csrcOf } from './csrc';
import { Timeline } from './timeline';

export type SlotKind = 'audio' | 'video';

export interface SlotStream {
  mid: string;
  kind: SlotKind;
  stream: MediaStream;
}

/** The source that a slot carries. */
export interface SlotSource {
  participant: string;
  source: SourceName;
  generation: number;
}

/** An announcement with its extended RTP timestamp. */
type Pending = SlotAnnouncement & { start: number };

interface Slot {
  readonly mid: string;
  readonly timeline: Timeline;
  kind: SlotKind;
  /** The latest announcement. */
  announced: SlotAnnouncement | undefined;
  shown: SlotSource | undefined;
  /** Extended RTP timestamp of the first frame of `shown`. */
  shownSince: number | undefined;
  /** Upcoming sources, from announcements or CSRC changes, that are not shown yet. Ordered by timestamp. */
  pending: Pending[];
  /** The server is about to switch the slot to another source. */
  switching: boolean;
  /** This browser exposes the CSRC of packets, so a change of participant is known before its first frame is shown. */
  hasCsrc: boolean;
  /** Extended RTP timestamp of the frame that is shown. */
  currentFrame: number | undefined;
}

export interface SlotView {
  mid: string;
  kind: SlotKind;
  /** This and the next three fields come from the latest announcement. */
  participant: string | null;
  source: SourceName | null;
  generation: number;
  rtpTimestamp: number | null;
  /** The source on the screen. */
  shown: SlotSource | null;
  /** A source was announced, and its first frame is not shown yet. */
  pending: boolean;
  /** The slot is about to switch, so the page must show only frames of the current source. */
  frozen: boolean;
  /** The video element may already show the next source. */
  uncertain: boolean;
}

/** The maximum number of pending announcements for a slot that receives no frames. */
const MAX_PENDING = 16;

export class SlotTable {
  readonly #slots = new Map<string, Slot>();

  /** Adds a slot whose track has arrived. Its announcement may have come first. */
  add(mid: string, kind: SlotKind): void {
    const slot = this.#slots.get(mid);
    if (slot !== undefined) {
      slot.kind = kind;
      return;
    }
    const empty = { announced: undefined, shown: undefined, shownSince: undefined, currentFrame: undefined };
    const timeline = new Timeline();
    this.#slots.set(mid, { mid, timeline, kind, ...empty, pending: [], switching: false, hasCsrc: false });
  }

  /** Applies an announcement from the server, unless a newer announcement has already been applied. */
  announce(announcement: SlotAnnouncement): void {
    const { mid, generation, source } = announcement;
    if (!this.#slots.has(mid)) this.add(mid, source === 'camera' || source === 'screen' ? 'video' : 'audio');
    const slot = this.#slots.get(mid);
    if (slot === undefined || generation <= (slot.announced?.generation ?? -1)) return;
    slot.announced = announcement;
    slot.switching = false;
    if (slot.kind === 'audio' || announcement.rtp_timestamp === undefined) {
      slot.pending = [];
      slot.shown = sourceOf(announcement);
      slot.shownSince = undefined;
      return;
    }
    const start = slot.timeline.extend(announcement.rtp_timestamp);
    // The announcement is late: a later participant's packets are already displayed.
    const outdated = slot.shownSince !== undefined && slot.shownSince > start;
    if (outdated && slot.shown?.participant !== announcement.participant) return;
    this.#addPending(slot, { ...announcement, start });
    if (slot.currentFrame !== undefined) this.#showCurrent(slot);
  }

  /** Sets which slots the server is about to switch to another source. All other slots are not switching. */
  setSwitching(mids: readonly string[]): void {
    for (const slot of this.#slots.values()) slot.switching = mids.includes(slot.mid);
  }

  /**
   * Records that a slot's CSRC changes at `rtpTimestamp`. `participant` is undefined if nobody in the roster has this
   * CSRC. The source is assumed to be a camera until the server announces it.
   */
  csrcChanged(mid: string, csrc: number, participant: string | undefined, rtpTimestamp: number): void {
    const slot = this.#slots.get(mid);
    if (slot === undefined) return;
    slot.hasCsrc = true;
    const start = slot.timeline.extend(rtpTimestamp);
    // Ignore the change if the displayed frame is already past it.
    if (slot.currentFrame !== undefined && slot.currentFrame >= start) return;
    const previous = slot.pending[lastStarted(slot, start)] ?? slot.shown;
    if (previous?.participant !== undefined && csrcOf(previous.participant) === csrc) return;
    const generation = slot.announced?.generation ?? 0;
    const source = participant === undefined ? {} : { participant, source: 'camera' as const };
    this.#addPending(slot, { mid, generation, ...source, start });
  }

  /** The participant in a slot's frame. Undefined if unknown, or while the slot may switch unannounced. */
  participantInFrame(mid: string, rtpTimestamp: number): string | undefined {
    const slot = this.#slots.get(mid);
    if (slot === undefined) return undefined;
    const next = slot.pending[lastStarted(slot, slot.timeline.extend(rtpTimestamp))];
    if (next !== undefined) return next.participant;
    return maySwitchUnannounced(slot) ? undefined : slot.shown?.participant;
  }

  /**
   * Records that a frame is displayed. If the browser doesn't expose its `rtpTimestamp`, the latest announcement takes
   * effect. Returns true if the slot has switched to another source.
   */
  frameShown(mid: string, rtpTimestamp: number | undefined): boolean {
    const slot = this.#slots.get(mid);
    if (slot === undefined) return false;
    slot.currentFrame = rtpTimestamp === undefined ? undefined : slot.timeline.extend(rtpTimestamp);
    return this.#showCurrent(slot);
  }

  /** The video slot that shows this source. If two slots do, prefers the slot that is not about to switch. */
  videoSlotOf(participant: string, source: SourceName): string | undefined {
    let best: Slot | undefined;
    for (const slot of this.#slots.values()) {
      if (slot.kind !== 'video' || slot.shown?.participant !== participant || slot.shown.source !== source) continue;
      const stays = slot.pending.length === 0;
      if (best === undefined || (stays && best.pending.length > 0)) best = slot;
    }
    return best?.mid;
  }

  view(): SlotView[] {
    return [...this.#slots.values()].map((slot) => ({
      mid: slot.mid,
      kind: slot.kind,
      participant: slot.announced?.participant ?? null,
      source: slot.announced?.source ?? null,
      generation: slot.announced?.generation ?? 0,
      rtpTimestamp: slot.announced?.rtp_timestamp ?? null,
      shown: slot.shown ?? null,
      pending: slot.pending.length > 0,
      uncertain: slot.pending.length > 0 || maySwitchUnannounced(slot),
      frozen:
        slot.shown !== undefined && (slot.switching || slot.pending.some((next) => !isSameSource(next, slot.shown))),
    }));
  }

  /** Switches to the source of the frame that is shown. Returns true if that source was pending. */
  #showCurrent(slot: Slot): boolean {
    const index = lastStarted(slot, slot.currentFrame ?? Infinity);
    const next = slot.pending[index];
    if (next === undefined) return false;
    slot.pending.splice(0, index + 1);
    slot.shown = sourceOf(next);
    slot.shownSince = next.start;
    return true;
  }

  /** If two announcements have the same timestamp, the later announcement wins. */
  #addPending(slot: Slot, next: Pending): void {
    slot.pending.splice(lastStarted(slot, next.start) + 1, 0, next);
    if (slot.pending.length > MAX_PENDING) slot.pending.shift();
  }
}

/** The index of the last pending source that has started by an extended RTP timestamp, or -1. */
function lastStarted(slot: Slot, time: number): number {
  return slot.pending.findLastIndex(({ start }) => start <= time);
}

/** Whether frames of the next source may be shown before its announcement arrives. */
function maySwitchUnannounced(slot: Slot): boolean {
  return slot.switching && !slot.hasCsrc && slot.pending.length === 0;
}

function isSameSource(announcement: SlotAnnouncement, shown: SlotSource | undefined): boolean {
  return announcement.participant === shown?.participant && announcement.source === shown?.source;
}

function sourceOf(announcement: SlotAnnouncement): SlotSource | undefined {
  const { participant, source, generation } = announcement;
  return participant === undefined || source === undefined ? undefined : { participant, source, generation };
}
