// What a call through Plenary should achieve. `ours` and `direct` give a figure's `median`, `min` and `max` over the seeds.
import { PICTURE } from './clips.mjs';
import { isClean, roundTripMs } from './profiles.mjs';

/** The node's limit for this picture with several subscribers, whatever their links (node/media/src/shard/budget.rs). */
const SHARED_KBPS = 600;

/** Returns the goals of a profile. Each has a `figure`, its `value`, and its `max` or `min`. Those are NaN if not measured. */
export function goals({ profile, settings }, ours, direct) {
  const atMost = (figure, max) => ({ figure, value: ours(figure).median, max });
  const atLeast = (figure, min) => ({ figure, value: ours(figure).median, min });
  const times = (figure, factor) => atMost(figure, direct(figure).median * factor);
  const plus = (figure, margin) => atMost(figure, direct(figure).median + margin);
  const withinSpread = (figure) => atMost(figure, direct(figure).max);

  // A long buffer or a small picture would make the other goals easy.
  const atEqualCost = [plus('audio_buffer_ms', roundTripMs(settings)), atLeast('height', 0.9 * direct('height').median)];
  // Light loss is everyday Wi-Fi, so it may cost little delay. One freeze is up to two points.
  const fewFreezes = plus('frozen_pct', 2);
  const lightLoss = [plus('video_delay_ms', 40), times('missing_pct', 1), fewFreezes];
  const byProfile = {
    loss2: lightLoss,
    loss5: [...lightLoss, atMost('audio_buffer_ms', 60)],
    loss20: [atMost('missing_pct', 1), times('frozen_pct', 0.5), ...atEqualCost],
    uplink10: [fewFreezes],
    uplink20: [times('missing_pct', 0.5), times('frozen_pct', 1), ...atEqualCost],
    burst: [times('missing_pct', 0.5), times('frozen_pct', 0.5), atLeast('height', 340), ...atEqualCost],
    step: ['missing_pct', 'frozen_pct', 'full_back_s'].map((figure) => times(figure, 1)),
    outage: [atMost('full_back_s', 1), ...atEqualCost],
    move: [atMost('audio_back_s', 1.5)],
  };
  const own = byProfile[profile] ?? [];
  const general = ['missing_pct', 'frozen_pct'].filter((figure) => !own.some((goal) => goal.figure === figure));
  const clean = [
    plus('audio_buffer_ms', 15),
    plus('video_delay_ms', settings.nodes === 1 ? 15 : 20),
    atLeast('height', 0.9 * direct('height').median),
    times('uplink_traffic_pct', 1.05),
    times('downlink_traffic_pct', 1.05),
  ];
  const healthy = [
    atMost('healthy_missing_pct', 0.1),
    atMost('healthy_frozen_pct', 0),
    atLeast('healthy_height', PICTURE.height),
    atLeast('healthy_fps', 28.5),
    atLeast('healthy_kbps', 0.9 * SHARED_KBPS),
  ];
  // On a bad link, single seconds are out of sync whenever video freezes.
  const lipSync = isClean(settings) ? atMost('lip_sync_p90_ms', 45) : { ...atMost('lip_sync_ms', 45), min: -45 };
  return [
    ...own,
    ...(settings.move ? [] : general.map(withinSpread)),
    ...(isClean(settings) ? clean : []),
    ...(settings.healthy ? healthy : []),
    ...(settings.firefox ? [] : [lipSync]),
  ];
}
