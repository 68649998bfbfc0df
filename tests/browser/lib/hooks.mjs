// `run` loads this before each test file, so these hooks come before those that close the pages.
import { afterEach } from 'node:test';

import { saveScreenshots } from './results.mjs';

afterEach(async (t) => {
  if (!t.passed) await saveScreenshots(t.name);
});

// Handlers of `exit` end the nodes and browsers. By default, a signal would bypass them.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));
