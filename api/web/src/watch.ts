// Shows the watch page of a live stream.
import { mount } from 'svelte';

import { loadTexts } from './features/streams/texts';
import WatchPage from './features/streams/watch/WatchPage.svelte';
import { directionOf } from './text/locale';
import './styles/tokens.css';
import './styles/base.css';
import './styles/blocks.css';

const target = document.getElementById('app');
if (target === null) throw new Error('watch.html has no #app');

void loadTexts(navigator.languages).then((language) => {
  document.documentElement.lang = language;
  document.documentElement.dir = directionOf(language);
  mount(WatchPage, { target, props: { language } });
});
