// Builds the watch page of live streams. As an entry of the main build, it would split the files of the first load.
import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vitest/config';

import { precompress } from './precompress.plugin.ts';
import main, { htmlMessages } from './vite.config.ts';

export default defineConfig({
  ...main,
  plugins: [svelte(), htmlMessages, precompress],
  build: { ...main.build, emptyOutDir: false, copyPublicDir: false, rollupOptions: { input: 'watch.html' } },
});
