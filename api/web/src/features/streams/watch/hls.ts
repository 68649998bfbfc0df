// Sets hls.js up for a short delay behind any cache. It is loaded only for a live stream.
import type { HlsConfig } from 'hls.js';
import Hls, { FetchLoader } from 'hls.js/light';

import { UNCACHED } from './files';

/**
 * hls.js asks for an unchanged playlist again after half its target duration. That has room for slow caches, so a
 * player this close to the end could stall meanwhile. This loader reports the real length of the segments instead.
 */
class Loader extends FetchLoader {
  override load(...[context, config, callbacks]: Parameters<FetchLoader['load']>): void {
    super.load(context, config, {
      ...callbacks,
      onSuccess: (response, ...rest) => {
        if (typeof response.data === 'string') response.data = response.data.replace(/(TARGETDURATION):\d+/u, '$1:1');
        callbacks.onSuccess(response, ...rest);
      },
    });
  }
}

/** Durations are in seconds. */
const CONFIG: Partial<HlsConfig> = {
  // Enough for a cached playlist and the download of a segment.
  liveSyncDuration: 3,
  liveSyncOnStallIncrease: 0,
  // After a stall, catch up by playing faster, or else by skipping.
  maxLiveSyncPlaybackRate: 1.1,
  liveMaxLatencyDuration: 7,
  liveDurationInfinity: true,
  backBufferLength: 10,
  capLevelToPlayerSize: true,
  // The test would download a segment without playing it.
  testBandwidth: false,
  enableWorker: false,
  loader: Loader,
  // Segments never change, so caches on the way may share them.
  fetchSetup: ({ url }, init: RequestInit) => new Request(url, url.endsWith('.ts') ? init : { ...init, ...UNCACHED }),
};

/** Calls `onFailure` when only loading the stream anew can help. */
export function createHls(onFailure: () => void): Hls {
  const hls = new Hls(CONFIG);
  hls.on(Hls.Events.ERROR, (_, { fatal, response, details }) => {
    if (fatal || response?.code === 404 || details === Hls.ErrorDetails.LEVEL_PARSING_ERROR) onFailure();
  });
  return hls;
}
