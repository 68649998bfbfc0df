// Shows the page, once `load.ts` has loaded its translation.
import { mount } from 'svelte';

import App from './App.svelte';
import './catalogue';
import { isFramed } from './storage/store';
import { language } from './text';
import { directionOf } from './text/locale';
import './styles/tokens.css';
import './styles/base.css';
import './styles/blocks.css';

if (isFramed) {
  // Browsers send cookies to a frame on the same site, but no parent may act as the person who is signed in.
  const send = fetch;
  window.fetch = (input, init) => send(input, { ...init, credentials: 'omit' });
}

const target = document.getElementById('app');
if (target === null) throw new Error('index.html has no #app');
document.documentElement.lang = language;
document.documentElement.dir = directionOf(language);
mount(App, { target });
