// Reads the REST API's filtered and paginated lists.
import type { Page } from '../paged-list';
import type { Api } from './api';

/** Query parameters. Those that are undefined or empty are not sent. */
export type QueryValues = Record<string, string | number | undefined>;

/** Selects a page of a list. */
export interface PageQuery {
  /** The `next` of the previous page. */
  cursor?: string | undefined;
  limit?: number | undefined;
}

export function withQuery(path: string, values: QueryValues): string {
  const given = Object.entries(values).filter(([, value = '']) => value !== '');
  const query = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
  return query === '' ? path : `${path}?${query}`;
}

export async function readPage<Item>(api: Api, path: string, values: QueryValues): Promise<Page<Item>> {
  const data = (await api.request('GET', withQuery(path, values))) as unknown as Item[] & { next_cursor?: string };
  return { items: [...data], next: data.next_cursor, ...('incomplete' in data && { isIncomplete: true }) };
}
