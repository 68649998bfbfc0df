import { PlenaryError, type RenderedSlide, type SlidesInfo, type WhiteboardInfo } from '@plenary/client';
import { fireEvent, render, screen, waitFor } from '@testing-library/svelte/pure';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { SlideImport } from './import.svelte';
import { targetOf } from './keys';
import SlideImage from './SlideImage.svelte';
import SlidePager from './SlidePager.svelte';

// pdf.js needs a real canvas, so the browser tests cover it. Here, a file is "%PDF-" and its number of pages.
vi.mock('./render', () => ({
  openPdf: async (file: Blob) => ({
    pages: Number((await file.text()).slice('%PDF-'.length)),
    render: async (page: number) => ({ text: `Page ${String(page)}` }),
    close: () => undefined,
  }),
}));

afterEach(() => void vi.restoreAllMocks());

describe('an import', () => {
  const deckOf = (slides: SlidesInfo): WhiteboardInfo => ({ id: 'old', name: 'Heat', created_at: '', slides });

  async function run(pages: number, decks: WhiteboardInfo[], failure?: Error) {
    const log: string[] = [];
    const slides = {
      create: async (name: string) => (log.push(`create ${name}`), 'new'),
      add: async (deck: string, page: number, total: number, { text }: RenderedSlide) => {
        if (failure && page === 2) throw failure;
        log.push(`${deck} ${String(page)}/${String(total)} ${text}`);
      },
    };
    const started = new SlideImport();
    const file = new File([`%PDF-${String(pages)}`], 'Heat.PDF');
    await started.run([file], {
      slides: { ...slides, conversionLimit: vi.fn(), convert: vi.fn() },
      decks,
      onFirstPage: (deck) => log.push(`present ${deck}`),
    });
    return { log, error: started.error, done: started.done };
  }

  it('adds the pages in order, and can be presented after the first', async () => {
    const { log } = await run(2, []);
    expect(log).toEqual(['create Heat', 'new 1/2 Page 1', 'present new', 'new 2/2 Page 2']);
  });

  it('continues an incomplete deck of the same name and length, and no other', async () => {
    expect((await run(3, [deckOf({ pages: 3, ready: 2 })])).log).toEqual(['old 3/3 Page 3', 'present old']);
    const others = [deckOf({ pages: 3, ready: 3 }), deckOf({ pages: 4, ready: 2 })];
    expect((await run(3, others)).log[0]).toBe('create Heat');
  });

  it('creates nothing for a refused file', async () => {
    expect(await run(201, [])).toEqual({ log: [], done: 0, error: expect.stringContaining('201 pages') });
  });

  it('reports a failed upload, unless the deck was deleted', async () => {
    const failed = await run(3, [], new PlenaryError('NO_QUORUM', 'no quorum'));
    expect(failed).toMatchObject({ done: 1, error: expect.stringMatching(/./u) });
    expect(await run(3, [], new PlenaryError('WHITEBOARD_NOT_FOUND', 'gone'))).toMatchObject({ done: 1, error: '' });
  });
});

describe('keys', () => {
  function press(
    html: string,
    key: string,
    page = 3,
    more: KeyboardEventInit = {},
    presents = true,
  ): number | undefined {
    const outer = document.body.appendChild(Object.assign(document.createElement('div'), { innerHTML: html }));
    let result: number | undefined;
    outer.onkeydown = (event) => void (result = targetOf(event, page, 5, presents));
    outer
      .querySelector('button, textarea')
      ?.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true, ...more }));
    outer.remove();
    return result;
  }

  it('turn pages, and stop at both ends', () => {
    const keys = ['PageDown', 'ArrowRight', 'PageUp', 'ArrowLeft', 'Home', 'End', ' '];
    expect(keys.map((key) => press('<button></button>', key))).toEqual([4, 4, 2, 2, 1, 5, undefined]);
    expect([press('<button></button>', 'PageUp', 1), press('<button></button>', 'PageDown', 5)]).toEqual([1, 5]);
  });

  it('are left to text fields, except for those of a clicker', () => {
    const keys = ['ArrowRight', 'End', 'PageDown'];
    expect(keys.map((key) => press('<textarea></textarea>', key))).toEqual([undefined, undefined, 4]);
  });

  it('are all left to the text fields of someone who only could present', () => {
    expect(press('<textarea></textarea>', 'PageDown', 3, {}, false)).toBeUndefined();
    expect(press('<button></button>', 'PageDown', 3, {}, false)).toBe(4);
  });

  it("are left to dialogs and to the browser's shortcuts", () => {
    expect(press('<dialog><button></button></dialog>', 'PageDown')).toBeUndefined();
    expect(press('<button></button>', 'PageDown', 3, { ctrlKey: true })).toBeUndefined();
  });
});

describe('the image', () => {
  function show(needsLarge = false, spreadMs = 0) {
    vi.spyOn(HTMLImageElement.prototype, 'decode').mockResolvedValue();
    const requests: { name: string; resolve: (image: Blob) => void; reject: (error: Error) => void }[] = [];
    const load = (page: number, size: string): Promise<Blob> =>
      new Promise((resolve, reject) => requests.push({ name: `${String(page)} ${size}`, resolve, reject }));
    const onshown = vi.fn();
    const { rerender } = render(SlideImage, { images: { load }, page: 1, pages: 9, needsLarge, spreadMs, onshown });
    const next = async (name: string) => {
      await waitFor(() => expect(requests[0]?.name).toBe(name));
      return requests.shift();
    };
    return { next, requests, rerender, onshown };
  }

  it('keeps a page until the next has loaded, and drops a late response', async () => {
    const { next, rerender, onshown } = show();
    (await next('1 small'))?.resolve(new Blob());
    await screen.findByAltText('Slide 1 of 9');
    await rerender({ page: 2 });
    const late = await next('2 small');
    await rerender({ page: 3 });
    expect(screen.getByTestId('slide').dataset['page']).toBe('1');
    late?.resolve(new Blob());
    (await next('3 small'))?.resolve(new Blob());
    await screen.findByAltText('Slide 3 of 9');
    expect(onshown.mock.calls.map(([{ page }]) => page)).toEqual([1, 3]);
  });

  it('says that it fails, recovers, and then loads the large image', async () => {
    const { next } = show(true);
    (await next('1 small'))?.reject(new Error('offline'));
    (await next('1 small'))?.reject(new Error('offline'));
    await screen.findByRole('alert');
    (await next('1 small'))?.resolve(new Blob());
    (await next('1 large'))?.resolve(new Blob());
    await waitFor(() => expect(screen.getByTestId('slide').dataset['size']).toBe('large'));
    expect(screen.queryByRole('alert')).toBeNull();
  });

  it("spreads an audience's requests for the large image", async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    vi.spyOn(Math, 'random').mockReturnValueOnce(0.5);
    const { requests } = show(true, 3000);
    requests.shift()?.resolve(new Blob());
    await vi.advanceTimersByTimeAsync(1400);
    expect([screen.getByTestId('slide').dataset['size'], requests]).toEqual(['small', []]);
    await vi.advanceTimersByTimeAsync(200);
    expect(requests).toMatchObject([{ name: '1 large' }]);
  });
});

it('turns only to available pages', async () => {
  const onturn = vi.fn();
  render(SlidePager, { page: 2, pages: 9, available: [2, 5, 7], onturn });
  await fireEvent.click(screen.getByTestId('slide-previous'));
  await fireEvent.click(screen.getByTestId('slide-next'));
  for (const value of ['99', '7']) await fireEvent.change(screen.getByTestId('slide-number'), { target: { value } });
  expect(onturn.mock.calls).toEqual([[5], [7]]);
});
