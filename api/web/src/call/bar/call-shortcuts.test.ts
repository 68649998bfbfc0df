import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { useShortcuts } from '../../ui/shortcuts';
import type { Call } from '../call.svelte';
import { OnDemand } from '../on-demand.svelte';
import { callShortcuts } from './call-shortcuts';

let call: Call;
let page: EventTarget;
let stop: () => void;

beforeEach(() => {
  vi.useFakeTimers();
  page = new EventTarget();
  // Node's `EventTarget` ignores `stopPropagation`, so run the capturing listeners in a separate event.
  vi.stubGlobal('addEventListener', (type: string, listener: EventListener, { capture }: EventListenerOptions) =>
    page.addEventListener(capture === true ? `capture-${type}` : type, listener),
  );
  vi.stubGlobal('document', {});
  vi.stubGlobal('window', page);
  vi.stubGlobal('HTMLElement', Date);
  vi.stubGlobal('navigator', { userAgent: '' });
  call = {
    roster: { self: { role: 'attendee' } },
    breakouts: { rooms: [] },
    captions: {},
    notes: { current: {} },
    view: {},
    sound: {},
    chat: {},
    reactions: {},
    togglePanel: (name: string) => (call.openPanel = name),
  } as unknown as Call;
  stop = useShortcuts(() => callShortcuts(call).flatMap((group) => group.shortcuts));
});
afterEach(() => {
  stop();
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

function type(keys: string): void {
  for (const key of keys) {
    const event = (name: string): Event =>
      Object.assign(new Event(name, { cancelable: true }), { key, ctrlKey: false, metaKey: false });
    if (page.dispatchEvent(event('capture-keydown'))) page.dispatchEvent(event('keydown'));
  }
}

it('keeps loaded code, and tries again after a failure', async () => {
  const code = new OnDemand(vi.fn().mockRejectedValueOnce(new Error('offline')).mockResolvedValue('module'));
  expect([await code.load(), code.hasFailed, code.module]).toEqual([false, true, undefined]);
  expect([await code.load(), code.hasFailed, code.module]).toEqual([true, false, 'module']);
});

it('has shortcuts only for the panels that the user is offered now', () => {
  const labels = (): string[] => callShortcuts(call).flatMap(({ shortcuts }) => shortcuts.map(({ label }) => label));
  type('pk');
  expect(call.openPanel).toBe('people');
  expect(labels()).not.toContain('Host controls');
  Object.assign(call.roster, { self: { role: 'host' } });
  type('k');
  expect(call.openPanel).toBe('host');
  expect(labels()).toContain('Host controls');
});

it('leaves a maximized screen to show the menu of layouts', () => {
  call.view.maximized = 'p1/screen';
  type('w');
  expect([call.view.maximized, call.openMenu]).toEqual([undefined, 'layout']);
});
