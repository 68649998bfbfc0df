// Only a meeting's page can be framed, so its links to the site's other pages must leave the frame.
import { openTab } from '../../rest/join-link';

export function openLinksInTabs(): void {
  addEventListener('click', (event) => {
    const link = (event.target as Element).closest('a');
    if (link?.origin !== location.origin || link.target !== '' || link.hasAttribute('download')) return;
    event.preventDefault();
    openTab(link.href);
  });
}
