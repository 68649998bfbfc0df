// The branding that this page shows.
import { Api, type Branding, type BrandingOwner, readBranding } from '@plenary/client';

import { ignoreFailedRequest } from '../../rest/errors';
import { localUrl, ROOT } from '../../rest/link';
import { attempt, inBrowser } from '../../storage/store';
import { text } from '../../text';
import { accentsOf } from './colours';

const PLAIN: Branding = { name: null, colour: null, logo_url: null, links: [] };

/** The branding of the previous page, which is shown until the server responds. */
const KEY = 'plenary.branding';

class Brand {
  #shown = $state.raw(PLAIN);
  readonly name = $derived(this.#shown.name ?? text.app.name);
  readonly logo = $derived(this.#shown.logo_url === null ? undefined : localUrl(this.#shown.logo_url));
  readonly links = $derived(this.#shown.links);

  /** The title of the browser's tab for a page or a meeting. */
  title(page: string | undefined): string {
    return page === undefined || page === '' ? this.name : text.app.pageTitle(page, this.name);
  }

  /** Shows the branding of the previous page, so that the colours don't flash. */
  restore(): void {
    attempt(() => this.show({ ...PLAIN, ...(inBrowser.getJson(KEY) as Partial<Branding> | undefined) }));
  }

  /** Loads a tenant's branding; by default that of the signed-in user. If that fails, the page stays as it is. */
  async load(owner?: BrandingOwner): Promise<void> {
    await readBranding(new Api(ROOT), owner).then(
      (branding) => this.show({ ...PLAIN, ...branding }),
      ignoreFailedRequest,
    );
  }

  show(branding: Branding): void {
    const hasOwnTitle = document.title !== this.name;
    this.#shown = branding;
    if (!hasOwnTitle) document.title = this.name;
    setColours(document.documentElement, branding.colour);
    inBrowser.setJson(KEY, branding);
  }
}

/** Sets the properties that `tokens.css` prefers to its own accents. An empty value removes a property. */
function setColours({ style }: HTMLElement, colour: string | null): void {
  for (const theme of ['light', 'dark'] as const) {
    const accents = colour === null ? undefined : accentsOf(colour, theme);
    style.setProperty(`--brand-${theme}`, accents?.accent ?? '');
    style.setProperty(`--brand-${theme}-strong`, accents?.strong ?? '');
  }
}

export const brand = new Brand();
