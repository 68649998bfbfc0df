// Builds `embed.js` beside the library, whose build allows only one entry.
import { precompress } from '../web/precompress.plugin.ts';

export default {
  plugins: [precompress],
  build: {
    target: 'es2022',
    emptyOutDir: false,
    reportCompressedSize: false,
    rollupOptions: { input: 'src/embed.ts', preserveEntrySignatures: 'strict', output: { entryFileNames: 'embed.js' } },
  },
};
