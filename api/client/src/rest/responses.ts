// Reads the JSON of REST responses.
import { ApiError, type Organisation } from '../errors';
import type { IceServer } from '../protocol/messages';

/** The `data` of a response. Nodes of older versions omit some fields. */
export type Received<Data> = Data extends object ? { [Field in keyof Data]?: Received<Data[Field]> } : Data;

export function errorOf({ status, headers }: Response, reply: Record<string, unknown>): ApiError {
  const message = text(reply, 'message') ?? `the server responded with status ${status}`;
  const details = [reply['errors']].flat().flatMap((error) => text(asObject(error), 'message') ?? []);
  const seconds = Number.parseInt(headers.get('retry-after') ?? '', 10);
  const retryAfterMs = seconds >= 0 ? seconds * 1000 : undefined;
  return new ApiError(
    status,
    text(reply, 'code') ?? `HTTP_${status}`,
    message,
    organisations(reply),
    details,
    retryAfterMs,
    reply['limit'] as ApiError['limit'],
  );
}

export function asObject(value: unknown): Record<string, unknown> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

export function object(of: Record<string, unknown>, key: string): Record<string, unknown> {
  return asObject(of[key]);
}

export function text(of: Record<string, unknown>, key: string): string | undefined {
  const value = of[key];
  return typeof value === 'string' ? value : undefined;
}

function organisations(reply: Record<string, unknown>): Organisation[] {
  const list = reply['choices'];
  return (Array.isArray(list) ? list : []).flatMap((choice) => {
    const id = text(asObject(choice), 'campus_id');
    return id === undefined ? [] : [{ id, name: text(asObject(choice), 'name') ?? '' }];
  });
}

export function iceServers(config: Record<string, unknown>): IceServer[] {
  const list = config['ice_servers'];
  return Array.isArray(list) ? list.flatMap(iceServer) : [];
}

/** `urls` may also be a single string (WebRTC §4.2.4). */
function iceServer(value: unknown): IceServer[] {
  const server = asObject(value);
  const urls = [server['urls']].flat().filter((url) => typeof url === 'string');
  return urls.length === 0 ? [] : [{ ...(server as Partial<IceServer>), urls }];
}
