// Runs first for each test file. Files share a process, but no modules, stubbed globals or timers.
import { afterAll, afterEach, beforeEach, vi } from 'vitest';

vi.resetModules();

// Node.js has a `navigator` with the machine's language, and process-wide storage.
for (const name of ['localStorage', 'sessionStorage']) Reflect.deleteProperty(globalThis, name);
if (typeof document === 'undefined') Reflect.deleteProperty(globalThis, 'navigator');

// This clock advances by at most one step per turn of the event loop, so a stalled process triggers no timeouts in the
// code under test. Its pending timers end with the test. To control time, a test calls `vi.useFakeTimers` again.
beforeEach(() => {
  vi.useFakeTimers({
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
    shouldAdvanceTime: true,
    advanceTimeDelta: 2,
  });
});

afterEach(() => {
  // Spies on timer functions must be removed before the clock is.
  vi.restoreAllMocks();
  vi.useRealTimers();
});

afterAll(async () => {
  // An unfinished import would add modules to those of the next file.
  await vi.dynamicImportSettled();
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
});
