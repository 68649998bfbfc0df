// Derives the type of a response from the method and the path of its request. The overloads that do so are internal:
// the package declares `Untyped` results, as narrower ones would break applications that cast or reassign them.
import type { Routes } from './generated';

/** A route's `data`, such as `ResponseData<'GET', 'api/me'>`. Path parameters must have the type `string` or `number`. */
export type ResponseData<M extends string, Path extends string> = DataOf<`${M} ${Pattern<Path>}`>;
/** Like `ResponseData`, for a path relative to a meeting. */
export type MeetingData<M extends string, Path extends string> = ResponseData<M, `api/meeting/${string}/${Path}`>;
export type Untyped = Record<string, unknown>;

type DataOf<Route> = Route extends keyof Routes ? NullAsEmpty<Routes[Route]> : Untyped;
/** Requests return `{}` if there is no data, for example because someone has just deleted the record. */
type NullAsEmpty<Data> = [Data] extends [null] ? object : null extends Data ? Partial<NonNullable<Data>> : Data;

/** A path as in `Routes`: without its query or a trailing slash, and with `{}` for each parameter. */
type Pattern<Path extends string> = Path extends `${infer Base}?${string}` ? Segments<Base> : Segments<Path>;
type Segments<Path extends string> = Path extends `${infer First}/${infer Rest}`
  ? `${Segment<First>}${Rest extends '' ? '' : `/${Segments<Rest>}`}`
  : Segment<Path>;
type Segment<Text extends string> = `${number}` extends Text ? '{}' : Text;
