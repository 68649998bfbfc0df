// The panels, dialogs and parts of the stage whose code arrives after the call's.
import { DIALOGS } from './dialogs';
import { passwordLink } from './invitation/password-link';
import { otherPanels } from './panels/panels';
import { stageParts } from './stage/parts';

/** Fetches all of them now, because the page can outlive the node that served it. */
export function prefetch(): void {
  void stageParts.load();
  void otherPanels.load();
  void passwordLink.load();
  for (const { code } of Object.values(DIALOGS)) void code.load();
}
