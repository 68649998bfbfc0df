import { OnDemand, withTexts } from '../on-demand.svelte';

export const stageParts = new OnDemand(() => import('./late-parts').then(withTexts));
