// Analytics across meetings.
import type { Api } from '../../rest/api';
import type { TrendInterval, Trends } from '../../rest/generated';
import { withQuery } from '../../rest/lists';
import type { TableOptions } from '../../tables';

export interface TrendsQuery {
  /** The first day, such as `2027-01-31`. By default, the range has 30 days. */
  from?: string;
  /** The last day; today by default. */
  to?: string;
  interval?: TrendInterval;
  /** The IANA time zone in which days begin; UTC by default. */
  timezone?: string;
  /** `mine` (default) counts the meetings that the user hosts or co-hosts. `all` is for administrators. */
  scope?: 'mine' | 'all';
}

export interface TrendsExport extends TrendsQuery, TableOptions {
  /** One row per period (default), or one per organiser. */
  table?: 'periods' | 'organisers';
}

export async function trends(api: Api, query: TrendsQuery = {}): Promise<Trends> {
  return api.request('GET', withQuery('api/analytics', { ...query }));
}

/** Downloads the analytics as a CSV file. */
export function exportTrends(api: Api, query: TrendsExport = {}): Promise<Blob> {
  return api.downloadFile(withQuery('api/analytics/export', { ...query }));
}
