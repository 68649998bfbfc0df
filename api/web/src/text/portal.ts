// The shared texts of the portal, in the page's language. A call doesn't load them, so its code must not import this file.
import { enPortal } from './en-portal';
import { translation, withFallback } from './translation';

export const portalText = withFallback(translation?.portal, enPortal);
