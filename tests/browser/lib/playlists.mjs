// Follows a media playlist, and checks what RFC 8216 §6.2 requires of a server.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 300;

/** The segments, each with its media sequence number and its discontinuity sequence number. */
function segmentsOf(playlist) {
  const tag = (name) => Number(new RegExp(`^#EXT-X-${name}:(\\d+)$`, 'mu').exec(playlist)?.[1] ?? 0);
  assert.equal(tag('TARGETDURATION'), 2);
  let [number, discontinuity] = [tag('MEDIA-SEQUENCE'), tag('DISCONTINUITY-SEQUENCE')];
  return playlist.split('\n').flatMap((line) => {
    if (line === '#EXT-X-DISCONTINUITY') discontinuity++;
    return line.endsWith('.ts') ? { name: line, number: number++, discontinuity } : [];
  });
}

/**
 * Polls a playlist until it ends, and returns all its segments. The server may be unreachable only while `isDown()`.
 * Rejects when a segment changes, is skipped or is missing, or when the playlist goes back.
 */
export async function followPlaylist(url, isDown = () => false) {
  const seen = [];
  for (; ; await sleep(POLL_MS)) {
    const wasDown = isDown();
    try {
      const response = await fetch(url);
      assert.equal(response.status, 200, url);
      const playlist = await response.text();
      const segments = segmentsOf(playlist);
      assert.ok(segments.at(-1).number >= (seen.at(-1)?.number ?? 0), `${url} has gone back:\n${playlist}`);
      for (const segment of segments) {
        const index = segment.number - (seen[0] ?? segment).number;
        assert.ok(index <= seen.length, `${url} has skipped a segment:\n${playlist}`);
        if (index === seen.length || segment === segments[0]) assert.equal((await fetch(new URL(segment.name, url), { method: 'HEAD' })).status, 200, segment.name);
        assert.deepEqual(segment, (seen[index] ??= segment));
      }
      if (playlist.endsWith('#EXT-X-ENDLIST\n')) return seen;
    } catch (error) {
      if (!wasDown && !isDown()) throw error;
      // It has missed what happened meanwhile.
      seen.length = 0;
    }
  }
}
