// Builds the library: `plenary.js`, and the workers and models that it loads on demand. It runs with the tools of the web
// client.
import { litert } from '../web/litert.plugin.ts';
import { precompress } from '../web/precompress.plugin.ts';

export default {
  plugins: [precompress],
  base: './',
  worker: { format: 'es', plugins: () => [litert()], rollupOptions: { output: { entryFileNames: '[name].js' } } },
  build: {
    target: 'es2022',
    assetsDir: '.',
    // An application's content security policy may forbid data: URLs.
    assetsInlineLimit: 0,
    modulePreload: false,
    reportCompressedSize: false,
    rollupOptions: {
      input: 'src/index.ts',
      preserveEntrySignatures: 'strict',
      // Applications copy this file alone, so it must not import chunks.
      output: { entryFileNames: 'plenary.js', codeSplitting: false },
    },
  },
};
