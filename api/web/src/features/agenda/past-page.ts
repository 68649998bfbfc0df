// A page of past meetings, as the lists show it.
import type { PastOccurrence } from '@plenary/client';

import type { Page } from '../../portal/paged.svelte';

/** Only hosts, who alone get the number of participants, see their preparations. */
export function withoutOthersPreparations(page: Page<PastOccurrence>): Page<PastOccurrence> {
  return { ...page, items: page.items.filter((one) => one.is_preparation !== true || one.participant_count !== null) };
}
