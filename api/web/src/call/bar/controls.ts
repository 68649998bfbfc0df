// The optional buttons of the bar. Those that don't fit become entries of "More".
import { captionsText } from '../../features/captions/en';
import type { Ability } from '../../features/moderation/denials';
import { handsText, reactionsText } from '../../features/reactions/en';
import { text } from '../../text';
import { CHORDS } from '../../ui/key-names';
import type { MenuItem } from '../../ui/menu-item';
import type { Call } from '../call.svelte';
import { availablePanels, type Panel } from '../panels/panels';
import { toggleScreen } from './actions';

export interface Control extends MenuItem {
  isOn?: boolean;
  run: () => unknown;
}

/**
 * The controls of a narrow bar, most important first. The captions button is not among them, because it would shift the
 * others when it appears.
 */
// prettier-ignore
export const RANKING = ['open-chat', 'open-people', 'hand', 'screen', 'react', 'open-host', 'open-activities', 'open-notes'];
/** A webinar's attendees mostly ask, vote and raise their hand. */
// prettier-ignore
export const AUDIENCE_RANKING = ['open-activities', 'hand', 'react', 'open-chat', 'open-people', 'screen', 'open-notes'];

/** Whether the bar has a device's button. A webinar's attendees have none for devices that they can't use. */
export function offersDevice({ webinar, permissions }: Call, ability: Ability): boolean {
  return !webinar.isAttendee || permissions.denial(ability) === undefined;
}

/** The actions in the middle of the bar. */
export function actionControls(call: Call): Control[] {
  const { devices, permissions, reactions, roster } = call;
  const isSharing = devices.screen.video !== undefined;
  const isRaised = roster.self?.hand_raised_at !== undefined;
  const share: Control = {
    name: 'screen',
    icon: 'screen',
    label: isSharing ? text.controls.stopSharing : text.controls.shareScreen,
    shortcut: CHORDS.screen,
    isOn: isSharing,
    denied: isSharing ? undefined : permissions.denial('share_screen'),
    run: () => toggleScreen(call),
  };
  return [
    ...(devices.canShareScreen && (isSharing || offersDevice(call, 'share_screen')) ? [share] : []),
    // The bar and the menu each show the choice of reactions in their own way.
    { name: 'react', icon: 'smile', label: reactionsText.choose, run: () => undefined },
    {
      name: 'hand',
      icon: 'hand',
      label: isRaised ? handsText.lower : handsText.raise,
      shortcut: CHORDS.hand,
      isOn: isRaised,
      denied: isRaised ? undefined : permissions.denial('raise_hand'),
      run: reactions.toggleHand,
    },
  ];
}

/** The controls at the end of the bar. Those that come and go are first, so that the others keep their places. */
export function sideControls(call: Call): Control[] {
  const { captions } = call;
  const toggleCaptions: Control = {
    name: 'captions',
    icon: 'captions',
    label: captions.isShown ? captionsText.hide : captionsText.show,
    shortcut: 'L',
    isOn: captions.isShown,
    run: captions.toggle,
  };
  const panels = availablePanels(call).filter(({ isInMenu }) => !isInMenu);
  return [...(captions.isAvailable ? [toggleCaptions] : []), ...panels.map((panel) => panelControl(call, panel))];
}

export function panelControl(call: Call, { name, title, icon, shortcut, badge, testid }: Panel): Control {
  return {
    name: `open-${name}`,
    testid,
    icon,
    label: title,
    shortcut,
    badge: badge(call),
    isOn: call.openPanel === name,
    run: () => call.togglePanel(name),
  };
}
