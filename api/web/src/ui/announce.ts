// Speaks to screen readers. Each announcement is one plain string, because Orca reads only a part of nested markup.

/** Screen readers must know a region before it changes, and a change of focus would cut the announcement off. */
const DELAY_MS = 150;
/** After this time, it would be in the way of someone who reads the page. */
const KEPT_MS = 7000;

const regions = new WeakMap<Element, Element>();
let count = 0;

/** A modal dialog silences the live regions around it. */
const openDialog = (): Element | undefined => [...document.querySelectorAll('dialog[open]')].at(-1);

export function announce(words: string): void {
  if (words === '') return;
  const parent = openDialog() ?? document.body;
  const region = regions.get(parent) ?? addRegion(parent);
  const line = document.createElement('p');
  // Orca skips an announcement that equals the previous one.
  line.textContent = count++ % 2 === 0 ? words : `${words}\u00a0`;
  setTimeout(() => region.append(line), DELAY_MS);
  setTimeout(() => line.remove(), KEPT_MS);
}

/** For a text that has a live region of its own outside dialogs. */
export function announceInDialog(words: string): void {
  if (openDialog() !== undefined) announce(words);
}

function addRegion(parent: Element): Element {
  const [host, region] = [document.createElement('div'), document.createElement('div')];
  host.className = 'announcer visually-hidden';
  host.style.top = '0';
  region.setAttribute('aria-live', 'polite');
  // The announcements repeat what the page shows. A script that looks for a text shouldn't find it twice.
  host.attachShadow({ mode: 'closed' }).append(region);
  parent.append(host);
  regions.set(parent, region);
  return region;
}
