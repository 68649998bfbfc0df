// The tiles of a call, their order and pages, and the subscriptions for them. Pure.
import {
  firstDeviceOf,
  hasTrack,
  isMuted,
  raisedHands,
  type Interest,
  type Member,
  type Participants,
  type VideoSource,
  type WantedTrack,
  type WhiteboardInfo,
} from '@plenary/client';

import { text } from '../../text';
import type { Rect } from '../../ui/rect';
import { RANKS } from './seats';

export interface Tile {
  /** The participant is a guest. */
  unverified?: boolean | undefined;
  /** The participant has joined by telephone. */
  telephone?: boolean | undefined;
  /** The tile's id, which stays the same while the tile exists. */
  key: string;
  participant: string;
  source: VideoSource;
  name: string;
  /** The tile's content is local, so it needs no subscription. */
  self: boolean;
  muted: boolean;
  reconnecting: boolean;
  /** The tile shows a whiteboard, which is laid out like a shared screen. */
  whiteboard?: WhiteboardInfo;
  /** One of `RANKS`, by what the roster says. */
  rank?: number;
  /** The tile only counts this many people who are not shown. */
  more?: number;
}

/** The maximum tiles per page. With more, faces would be too small, and each tile needs a video decoder. */
export const MAX_TILES = 25;

/** How many raised hands come before the cameras. */
const NEXT_HANDS = 3;

/** The tiles that show no participant. As they count as local, nothing is subscribed for them. */
const LOCAL = { participant: '', name: '', self: true, muted: false, reconnecting: false };

export function whiteboardTile(whiteboard: WhiteboardInfo): Tile {
  return { ...LOCAL, key: `whiteboard/${whiteboard.id}`, source: 'screen', name: whiteboard.name, whiteboard };
}

/** The shared notes, which are laid out like a shared screen. */
export const NOTES_TILE: Tile = { ...LOCAL, key: 'notes', source: 'screen' };

export const moreTile = (more: number): Tile => ({ ...LOCAL, key: 'more', source: 'camera', more });

/**
 * Shared screens first, then remote participants, then the local one. `ownScreen` includes the local shared screen.
 */
export function tilesOf(
  participants: Participants,
  self: string | undefined,
  ownScreen = false,
  hands = raisedHands(participants),
): Tile[] {
  const screens: Tile[] = [];
  const others: Tile[] = [];
  const own: Tile[] = [];
  const nextHands = hands.slice(0, NEXT_HANDS);
  for (const member of participants.values()) {
    const camera = cameraTile(member, member.id === self, rankOf(member, nextHands));
    if (camera.self) own.push(camera);
    // A second device that is neither seen nor heard would only repeat its owner's name.
    else if (firstDeviceOf(member) === undefined || !camera.muted || hasCamera(member)) others.push(camera);
    if (hasTrack(member, 'screen') && (!camera.self || ownScreen)) {
      const name = text.tiles.screen(member.name);
      screens.push({ ...camera, key: `${member.id}/screen`, source: 'screen', name, muted: false });
    }
  }
  return [...screens, ...others, ...own];
}

/** A member is replaced when it changes. The others keep their tiles, which then need no rendering. */
const cameraTiles = new WeakMap<Member, Tile>();

function cameraTile(member: Member, self: boolean, rank: number): Tile {
  const known = cameraTiles.get(member);
  if (known?.self === self && known.rank === rank) return known;
  const { id, name, unverified, telephone, reconnecting = false } = member;
  const state = { muted: isMuted(member), reconnecting, rank, telephone };
  const tile: Tile = { key: `${id}/camera`, participant: id, source: 'camera', name, unverified, self, ...state };
  cameraTiles.set(member, tile);
  return tile;
}

const hasCamera = ({ tracks }: Member): boolean => tracks.some(({ source, muted }) => source === 'camera' && !muted);

function rankOf(member: Member, nextHands: readonly Member[]): number {
  if (member.role === 'host') return RANKS.host;
  if (member.role !== 'attendee' || member.stage === 'accepted' || hasTrack(member, 'screen')) return RANKS.presenter;
  if (nextHands.includes(member)) return RANKS.nextHand;
  if (hasCamera(member)) return RANKS.camera;
  return member.hand_raised_at === undefined ? RANKS.rest : RANKS.hand;
}

export interface Page {
  tiles: Tile[];
  page: number;
  pages: number;
}

/** The tiles on a page (counted from 0) of `size` tiles. A page number past the end gives the last page. */
export function pageOf(tiles: Tile[], page: number, size = MAX_TILES): Page {
  const pages = Math.max(1, Math.ceil(tiles.length / size));
  const shown = Math.min(Math.max(0, page), pages - 1);
  return { tiles: tiles.slice(shown * size, (shown + 1) * size), page: shown, pages };
}

/** The subscriptions for the tiles of a page, in their order. `scale` is `devicePixelRatio`. */
export function interestOf(tiles: readonly Tile[], rects: readonly Rect[], scale: number): Interest {
  const tracks: WantedTrack[] = [];
  tiles.forEach((tile, index) => {
    if (tile.self) return;
    const rect = rects[index];
    tracks.push({
      participant: tile.participant,
      source: tile.source,
      width: pixels(rect?.width ?? 0, scale),
      height: pixels(rect?.height ?? 0, scale),
    });
  });
  return { video: { mode: 'tracks', tracks }, audio: true };
}

function pixels(length: number, scale: number): number {
  return Math.min(0xffff, Math.round(length * scale));
}
