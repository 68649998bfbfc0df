// Slides: whiteboards whose pages are images. `Whiteboards.list` has each deck, with its current page.
import { wait } from '../../connection/wait';
import { ApiError, PlenaryError } from '../../errors';
import type { Meeting } from '../../meeting';
import type { SlideInfo } from '../../protocol/messages';
import { uniqueKey, type Api, type Method, type RequestOptions } from '../../rest/api';
import { withRetries } from '../../rest/retry';
import type { Untyped } from '../../rest/routes';

/** A page as two images of the same type: WebP, JPEG or PNG. */
export interface RenderedSlide {
  /** The page's size in whiteboard units. Neither side exceeds `SLIDE_LIMITS.side`. */
  width: number;
  height: number;
  /** The page's text, for screen readers. */
  text: string;
  small: Blob;
  large: Blob;
}

/** `side` is a page's long side, and `pitch` the distance from one page's top to the next, in whiteboard units. */
export const SLIDE_LIMITS = {
  pages: 200,
  textBytes: 4000,
  side: 1600,
  pitch: 4000,
  smallBytes: 240_000,
  largeBytes: 2_000_000,
};

/** How long an upload waits for the rate limit, unless the server says how long. */
const RATE_LIMIT_MS = 5000;
const TURN_INTERVAL_MS = 250;
/** A turn is given up after about ten seconds, when it would only surprise the presenter. */
const TURN_REPETITIONS = 40;
/** The error codes of a request while the call moves to another node. */
const TEMPORARY = ['CONNECTION_LOST', 'NOT_JOINED', 'NO_QUORUM'];

/** The parts of a `Meeting` that slides need. */
interface Access extends Pick<Meeting, 'download' | 'exchange' | 'phase' | 'request'> {
  rest(method: Method, path: string, body?: object, options?: RequestOptions): Promise<Untyped>;
}

/** Adds, presents and reads slides. Methods throw a `PlenaryError`. */
export class Slides {
  readonly #meeting: Access;
  /** The turn to send next. */
  #wanted: { whiteboard: string; page: number } | undefined;
  #turning: Promise<void> | undefined;

  constructor(meeting: Access) {
    this.#meeting = meeting;
  }

  /** The slides of a meeting that we have not joined. Everything works but `turn`. */
  static of(api: Api, meeting: string): Slides {
    return new Slides({
      phase: 'idle',
      // An upload takes minutes, and must outlast the loss of a node as it does in a call.
      rest: (method, path, body, options) =>
        withRetries(
          method,
          () => api.inMeeting(meeting, method, path, body, options),
          () => method === 'PUT',
        ),
      download: (path) => api.download(meeting, path),
      exchange: (path, file) => api.exchange(meeting, path, file),
      request: () => Promise.reject(new PlenaryError('NOT_JOINED', 'join the meeting first')),
    });
  }

  /** Creates a deck without pages, which attendees don't see until it is shown. Returns its whiteboard id. */
  async create(name: string, { plannedFor }: { plannedFor?: string | undefined } = {}): Promise<string> {
    const deck = { name, slides: true, ...(plannedFor !== undefined && { planned_for: plannedFor }) };
    const { id } = await this.#meeting.rest('POST', 'whiteboards', deck);
    return String(id);
  }

  /** Uploads page `page` of `pages`. Pages count from 1, and must be added in order. Waits for the rate limit. */
  async add(
    deck: string,
    page: number,
    pages: number,
    slide: RenderedSlide,
    { signal }: { signal?: AbortSignal | undefined } = {},
  ): Promise<void> {
    const path = `${pathOf(deck)}/slides/${page}?pages=${pages}&width=${slide.width}&height=${slide.height}`;
    const form = formOf(slide);
    for (;;) {
      signal?.throwIfAborted();
      try {
        await this.#meeting.rest('PUT', path, form, { signal });
        return;
      } catch (error) {
        if (!(error instanceof ApiError) || error.code !== 'RATE_LIMIT_EXCEEDED') throw error;
        await wait(error.retryAfterMs ?? RATE_LIMIT_MS);
      }
    }
  }

  /** The size in bytes up to which the server converts office documents. `undefined` if it converts none. */
  async conversionLimit(): Promise<number | undefined> {
    return ((await this.#meeting.rest('GET', 'slide-conversion'))['max_bytes'] as number | null) ?? undefined;
  }

  /** Converts a presentation or a text of PowerPoint, Word or LibreOffice, which can take over a minute. */
  async convert(document: Blob): Promise<{ pdf: Blob; replacedFonts: string[] }> {
    const response = await this.#meeting.exchange('slide-conversion', document);
    const fonts = response.headers.get('plenary-replaced-fonts')?.match(/[^,]+/gu) ?? [];
    const pdf = await response.blob().catch(() => {
      throw new ApiError(0, 'UNREACHABLE', 'the connection was lost during the download');
    });
    return { pdf, replacedFonts: fonts.map(decodeURIComponent) };
  }

  /** Shows a deck to everybody in our room: at `page`, or else where it was left. */
  async show(deck: string, page?: number): Promise<void> {
    await this.#meeting.rest('PATCH', pathOf(deck), { shown: true, page });
  }

  /**
   * Turns a deck that is shown to a page. One request is sent at a time, and the pages that are asked for meanwhile are
   * skipped, except the last. All these calls settle with the last request.
   */
  turn(deck: string, page: number): Promise<void> {
    this.#wanted = { whiteboard: deck, page };
    return (this.#turning ??= this.#sendTurns());
  }

  /** The pages that we may read: for attendees, those that were shown. */
  async pages(deck: string): Promise<SlideInfo[]> {
    return (await this.#meeting.rest('GET', `${pathOf(deck)}/slides`))['slides'] as SlideInfo[];
  }

  /** The numbers of the pages that we may read and that have drawings. */
  async pagesWithDrawings(deck: string): Promise<number[]> {
    return ((await this.#meeting.rest('GET', `${pathOf(deck)}/slides`))['pages_with_drawings'] ?? []) as number[];
  }

  /** A page with its drawings, as SVG. */
  async picture(deck: string, page: number): Promise<Blob> {
    return this.#meeting.download(`${pathOf(deck)}/export?format=svg&page=${page}`);
  }

  async image(deck: string, page: number, size: 'small' | 'large' = 'small'): Promise<Blob> {
    return this.#meeting.download(`${pathOf(deck)}/slides/${page}?size=${size}`);
  }

  /**
   * Downloads the small image of the page after the current one. It is encrypted: pass `slides.key` to the returned
   * function once the page is shown. That needs a secure context.
   */
  async prefetch(deck: string, page: number): Promise<(key: string) => Promise<Blob>> {
    const sealed = await (await this.#meeting.download(`${pathOf(deck)}/slides/${page}/sealed`)).arrayBuffer();
    return async (hex) => {
      const bytes = Uint8Array.from(hex.match(/../gu) ?? [], (byte) => parseInt(byte, 16));
      const key = await crypto.subtle.importKey('raw', bytes, 'AES-GCM', false, ['decrypt']);
      return new Blob([await crypto.subtle.decrypt({ name: 'AES-GCM', iv: new Uint8Array(12) }, key, sealed)]);
    };
  }

  async #sendTurns(): Promise<void> {
    try {
      for (let failures = 0; this.#wanted !== undefined;) {
        const turn = this.#wanted;
        try {
          await this.#meeting.request({ type: 'turn_slide', ...turn });
          if (this.#wanted === turn) this.#wanted = undefined;
        } catch (error) {
          if (this.#isMoving(error) && ++failures <= TURN_REPETITIONS) await wait(TURN_INTERVAL_MS);
          else if (this.#wanted === turn) throw error;
        }
      }
    } finally {
      this.#turning = undefined;
    }
  }

  #isMoving(error: unknown): boolean {
    const isInCall = ['live', 'reconnecting'].includes(this.#meeting.phase);
    return isInCall && error instanceof PlenaryError && TEMPORARY.includes(error.code);
  }
}

function pathOf(deck: string): string {
  return `whiteboards/${encodeURIComponent(deck)}`;
}

/** RFC 7578. Unlike `FormData`, a `Blob` is sent like any other file. Its type is lower-cased, so the boundary must be. */
function formOf({ small, large, text }: RenderedSlide): Blob {
  const boundary = `slide-${uniqueKey()}`;
  const parts = Object.entries({ small, large, text }).flatMap(([name, content]) => [
    `--${boundary}\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n`,
    content,
    '\r\n',
  ]);
  return new Blob([...parts, `--${boundary}--\r\n`], { type: `multipart/form-data; boundary=${boundary}` });
}
