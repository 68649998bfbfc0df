// Sums up the user's connection in one sentence, with advice.
import type { Statistics, TrackStatistics, Weakness } from '@plenary/client';

import { statisticsText, weakConnectionText } from './en';
import { describeWeakness, kindOf } from './weakness';

export interface Verdict {
  level: 'unknown' | 'good' | 'poor';
  title: string;
  advice: string;
}

export interface Evidence {
  statistics: Statistics | undefined;
  /** What the node finds wrong with the user's connection. */
  weakness: Weakness | undefined;
  /** Whether the node has paused videos. */
  hasPausedVideo: boolean;
  /** An overloaded node can itself cause the loss and delay that it measures. */
  isServerBusy?: boolean;
  isConnected: boolean;
}

/** The browser's count of lost packets is no evidence here, because it includes those that senders have lost. */
export function verdictOf({ statistics, weakness, hasPausedVideo, isServerBusy, isConnected }: Evidence): Verdict {
  const { verdicts } = statisticsText;
  if (!isConnected) return { level: 'poor', ...verdicts.disconnected };
  if (isServerBusy === true) return { level: 'poor', ...verdicts.serverBusy };
  if (weakness !== undefined) {
    const advice = weakConnectionText.advice[kindOf(weakness)];
    return { level: 'poor', title: describeWeakness(weakness, undefined), advice };
  }
  if (statistics === undefined) return { level: 'unknown', ...verdicts.measuring };
  if (hasPausedVideo) return { level: 'poor', ...verdicts.paused };
  const limit = limitOf(statistics.sent);
  return limit === undefined ? { level: 'good', ...verdicts.good } : { level: 'poor', ...verdicts[limit] };
}

export function limitOf(sent: readonly TrackStatistics[]): TrackStatistics['limitedBy'] {
  return sent.find(({ limitedBy }) => limitedBy !== undefined)?.limitedBy;
}

/** The share of lost packets of several tracks in percent, weighted by their bitrates. */
export function lossPercent(tracks: readonly TrackStatistics[]): number {
  const total = tracks.reduce((sum, { bitrate }) => sum + bitrate, 0);
  const lost = tracks.reduce((sum, { bitrate, loss }) => sum + bitrate * loss, 0);
  return total === 0 ? 0 : Math.round((lost / total) * 1000) / 10;
}
