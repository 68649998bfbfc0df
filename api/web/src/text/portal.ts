// The texts of the portal, in the page's language. A call doesn't load them, so its code must not import this file.
import { enPortal } from './en-portal';
import { translation } from './translation';
import type { PortalTexts } from './types';

export const portalText: PortalTexts = translation?.portal ?? enPortal;
