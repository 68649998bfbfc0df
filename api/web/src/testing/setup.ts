// Runs before each file of component tests (`*.dom.test.ts`). They have a DOM, but no layout, style sheets or media.
import { cleanup, configure, setup } from '@testing-library/svelte/pure';
import { afterEach, beforeEach, vi } from 'vitest';

import { DEADLINE_MS } from '../../../client/src/testing/wait';
import { server } from './server';

// Machines can be busy. Queries by role skip the check for hidden elements, which is slow and needs style sheets.
configure({ asyncUtilTimeout: DEADLINE_MS, defaultHidden: true });

// Svelte finds the selected option with `:checked`, which happy-dom only supports for inputs.
HTMLSelectElement.prototype.querySelector = function (this: HTMLSelectElement, selector: string): Element | null {
  return (selector === ':checked' ? this.options[this.selectedIndex] : this.querySelectorAll(selector)[0]) ?? null;
};

// Tests read the announcements to screen readers, which are in a closed shadow root.
const { attachShadow } = Element.prototype;
Element.prototype.attachShadow = function (this: Element, options: ShadowRootInit): ShadowRoot {
  return attachShadow.call(this, { ...options, mode: 'open' });
};

/** The size of every element, so that the bar has room for all buttons, and the stage for tiles. */
const SIZE: DOMRectReadOnly = new DOMRect(0, 0, 1280, 720);

class FixedSizeObserver extends ResizeObserver {
  constructor(private readonly report: ResizeObserverCallback) {
    super(report);
  }

  override observe(target: Element): void {
    queueMicrotask(() => this.report([{ target, contentRect: SIZE } as ResizeObserverEntry], this));
  }
}

beforeEach(async () => {
  await setup();
  vi.spyOn(HTMLElement.prototype, 'clientWidth', 'get').mockReturnValue(SIZE.width);
  vi.stubGlobal('ResizeObserver', FixedSizeObserver);
  server.reset();
  vi.stubGlobal('localStorage', new Storage());
  vi.stubGlobal('sessionStorage', new Storage());
  history.replaceState(null, '', '/');
  vi.stubGlobal('visualViewport', null);
  vi.stubGlobal('fetch', server.fetch);
  for (const method of ['assign', 'replace', 'reload'] as const) vi.spyOn(location, method).mockReturnValue();
});

afterEach(() => {
  cleanup();
  for (const host of document.querySelectorAll('.announcer')) host.shadowRoot?.firstElementChild?.replaceChildren();
  vi.unstubAllGlobals();
  server.checkNothingElse();
});
