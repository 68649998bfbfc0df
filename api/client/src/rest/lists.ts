// Reads the REST API's filtered and paginated lists.
import type { Page } from '../paged-list';
import type { Api } from './api';
import type { ResponseData } from './routes';

/** Query parameters. Those that are undefined or empty are not sent. */
export type QueryValues = Record<string, string | number | boolean | undefined>;

/** Selects a page of a list. */
export interface PageQuery {
  /** The `next` of the previous page. */
  cursor?: string | undefined;
  limit?: number | undefined;
}

type Item<Path extends string> = ResponseData<'GET', Path> extends (infer One)[] ? One : unknown;

export function withQuery<Path extends string>(path: Path, values: QueryValues): Path | `${Path}?${string}` {
  const given = Object.entries(values).filter(([, value = '']) => value !== '');
  const query = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
  return query === '' ? path : `${path}?${query}`;
}

export async function readPage<P extends string>(api: Api, path: P, values: QueryValues): Promise<Page<Item<P>>> {
  const data = (await api.request('GET', withQuery(path, values))) as Item<P>[] & { next_cursor?: string };
  return { items: [...data], next: data.next_cursor, ...('incomplete' in data && { isIncomplete: true }) };
}
