// Builds the library: `plenary.js`, and the workers, models and chunks that it loads on demand. It runs with the tools of
// the web client.
import { precompress } from '../web/precompress.plugin.ts';

export default {
  plugins: [precompress],
  base: './',
  // LiteRT's loader has a branch for Node.js that a worker never takes.
  worker: { format: 'es', rollupOptions: { external: [/^node:/u], output: { entryFileNames: '[name].js' } } },
  build: {
    target: 'es2022',
    assetsDir: '.',
    // An application's content security policy may forbid data: URLs.
    assetsInlineLimit: 0,
    modulePreload: false,
    rollupOptions: {
      input: 'src/index.ts',
      preserveEntrySignatures: 'strict',
      output: { entryFileNames: 'plenary.js' },
    },
  },
};
