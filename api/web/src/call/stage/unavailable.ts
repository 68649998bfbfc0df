// Subscribed tracks that the server doesn't send, and the notices on their tiles. Pure.
import type { PausedPicture, SourceName, UnsupportedTrack, VideoSource } from '@plenary/client';

import { text } from '../../text';
import type { Tile } from './tiles';

export interface UnavailableTracks {
  /** Paused for lack of bandwidth, or because the server is busy. */
  paused: readonly PausedPicture[];
  isServerBusy?: boolean;
  /** The browser supports none of these tracks' codecs. */
  unsupported: readonly UnsupportedTrack[];
}

export const NONE_UNAVAILABLE: UnavailableTracks = { paused: [], unsupported: [] };

/** Why a tile has no video. */
export function videoNotice(
  { participant, source, reconnecting }: Tile,
  { paused, unsupported, isServerBusy }: UnavailableTracks,
): string | undefined {
  if (reconnecting) return text.tiles.reconnecting;
  const codec = unsupportedCodec(unsupported, participant, source);
  if (codec !== undefined) return text.tiles.videoUnsupported(codec);
  const isPaused = paused.some((picture) => picture.participant === participant && picture.source === source);
  if (!isPaused) return undefined;
  return isServerBusy === true ? text.tiles.serverBusy : text.tiles.videoPaused;
}

/** The audio source that belongs to each video source. */
const AUDIO_SOURCE: Record<VideoSource, SourceName> = { camera: 'microphone', screen: 'screen_audio' };

/** Why a tile has no audio. */
export function audioNotice({ participant, source }: Tile, { unsupported }: UnavailableTracks): string | undefined {
  const codec = unsupportedCodec(unsupported, participant, AUDIO_SOURCE[source]);
  return codec === undefined ? undefined : text.tiles.audioUnsupported(codec);
}

function unsupportedCodec(
  tracks: readonly UnsupportedTrack[],
  participant: string,
  source: SourceName,
): string | undefined {
  const track = tracks.find((one) => one.participant === participant && one.source === source);
  // Show SDP's "H264" in its usual spelling, "H.264".
  return track?.codec.replace(/^H(?=26\d$)/iu, 'H.');
}
