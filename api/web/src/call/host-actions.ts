// A participant's menu entries: actions on oneself, and the actions of hosts and co-hosts on others.
import { canModerate, hasTrack, isMuted, type Member, type RoleName } from '@plenary/client';

import { captionsText } from '../features/captions/en';
import { menuText } from '../features/moderation/en';
import type { Moderation } from '../features/moderation/moderation.svelte';
import type { Permissions } from '../features/moderation/permissions.svelte';
import type { Roster } from '../features/participants/roster.svelte';
import { handsText } from '../features/reactions/en';
import type { ReactionState } from '../features/reactions/reactions.svelte';
import { webinarText } from '../features/webinars/en-live';
import { stageActions } from '../features/webinars/stage-actions';
import type { WebinarState } from '../features/webinars/webinar.svelte';
import { savePrefs } from '../storage/prefs';
import type { IconName } from '../ui/icons';
import { inGroup, type MenuAction } from '../ui/menu-item';

interface Context {
  moderation: Moderation;
  permissions: Permissions;
  reactions: ReactionState;
  roster: Roster;
  webinar: WebinarState;
}

const ROLES: { role: RoleName; icon: IconName }[] = [
  { role: 'host', icon: 'shield' },
  { role: 'co_host', icon: 'shield' },
  { role: 'presenter', icon: 'screen' },
  { role: 'attendee', icon: 'people' },
];

export function ownActions(context: Context, member: Member): MenuAction[] {
  if (member.id !== context.roster.selfId) return [];
  const lower: MenuAction = {
    name: 'lower-hand',
    label: handsText.lower,
    icon: 'hand',
    run: context.reactions.toggleHand,
  };
  const rename: MenuAction = {
    ...renaming(context, member),
    run: async (name) => {
      await context.moderation.hostControls.rename(member.id, name);
      savePrefs({ name });
    },
  };
  return [
    ...(member.hand_raised_at === undefined ? [] : [lower]),
    ...(context.permissions.denial('rename') === undefined ? [rename] : []),
  ];
}

/** The actions on another participant, in groups: their devices, their name and role, and removing them. */
export function hostActions(context: Context, member: Member): MenuAction[] {
  const me = context.roster.self;
  if (!canModerate(me) || member.id === context.roster.selfId) return [];
  // Hosts can moderate everyone; co-hosts can moderate everyone except hosts.
  const isHost = me?.role === 'host';
  // An acting host can't demote or remove the regular hosts and co-hosts, but can take back a role that they gave.
  const mayDemote =
    context.permissions.assignedRole === 'host' || !canModerate(member) || context.moderation.appointed.has(member.id);
  const mayRemove = member.role === 'host' ? isHost && mayDemote : mayDemote || context.permissions.isRegularHost;
  const { hostControls } = context.moderation;
  const lower: MenuAction = {
    name: 'lower-hand',
    label: handsText.lower,
    icon: 'hand',
    run: () => hostControls.lowerHand(member.id),
  };
  const toWaitingRoom: MenuAction = {
    name: 'move-to-waiting-room',
    label: menuText.toWaitingRoom,
    icon: 'clock',
    run: () => hostControls.moveToWaitingRoom([member.id]),
  };
  const takeFloor: MenuAction = {
    name: 'take-floor',
    label: webinarText.floor.take,
    icon: 'mic-off',
    run: () => hostControls.mute([member.id]),
  };
  const { groups } = menuText;
  const isCaller = member.telephone === true;
  return [
    ...inGroup(groups.devices, [
      ...stageActions(context.webinar, member),
      device(context, member, 'microphone', 'mic'),
      ...(member.may_unmute === true && isMuted(member) ? [takeFloor] : []),
      ...(isCaller || context.webinar.isInAudience(member) ? [] : [device(context, member, 'camera', 'camera')]),
      ...(hasTrack(member, 'screen') ? [device(context, member, 'screen', 'screen')] : []),
      ...(member.hand_raised_at === undefined ? [] : [lower]),
    ]),
    ...inGroup(groups.role, [
      { ...renaming(context, member), run: (name: string) => hostControls.rename(member.id, name) },
      ...(isCaller || canModerate(member) ? [] : [captioning(context, member)]),
      ...(isHost && mayDemote ? roles(context, member) : []),
    ]),
    ...(canModerate(member) ? [] : [toWaitingRoom]),
    ...(mayRemove ? removals(context, member) : []),
  ];
}

/** The action that turns a participant's device off, or asks them to turn it on. */
function device(
  context: Context,
  { id, tracks }: Member,
  source: 'microphone' | 'camera' | 'screen',
  icon: 'mic' | 'camera' | 'screen',
): MenuAction {
  const { hostControls } = context.moderation;
  const isOn = tracks.some((track) => track.source === source && track.muted !== true);
  if (!isOn)
    return {
      name: `ask-${source}`,
      label: menuText.ask[source],
      icon,
      run: () => hostControls.askToUnmute([id], source),
    };
  return {
    name: `stop-${source}`,
    label: menuText.stop[source],
    icon: icon === 'screen' ? icon : `${icon}-off`,
    run: () => hostControls.mute([id], source),
  };
}

function renaming(context: Context, member: Member): Omit<MenuAction, 'run'> {
  return {
    name: 'rename',
    label: menuText.rename,
    icon: 'edit',
    question: menuText.newName(context.roster.nameOf(member)),
    value: member.name,
  };
}

/** Allows or forbids a participant to type captions. */
function captioning(context: Context, { id, may_caption: mayCaption = false }: Member): MenuAction {
  const label = mayCaption ? captionsText.forbid : captionsText.permit;
  return {
    name: 'permit-captions',
    label,
    icon: 'captions',
    run: () => context.moderation.hostControls.permitCaptions(id, !mayCaption),
  };
}

/** The role actions. Only people with an account can become host, so that they are recognised when they return. */
function roles(context: Context, member: Member): MenuAction[] {
  const isGuest = member.guest === true || member.unverified === true;
  const cannotHost = isGuest && context.permissions.settings.policy?.guests_cannot_host === true;
  const excluded = cannotHost ? ['host', 'co_host'] : member.guest === true ? ['host'] : [];
  const fits = (role: RoleName): boolean =>
    member.telephone === true ? role === 'attendee' : !excluded.includes(role);
  const others = ROLES.filter(({ role }) => role !== member.role && fits(role));
  return others.map(({ role, icon }) => ({
    name: `make-${role}`,
    label: menuText.makeRole[role],
    icon,
    run: () => context.moderation.setRole(member.id, role),
  }));
}

function removals(context: Context, member: Member): MenuAction[] {
  const { hostControls } = context.moderation;
  const { id } = member;
  const name = context.roster.nameOf(member);
  const isGuest = member.guest === true || member.unverified === true;
  const { settings } = context.permissions;
  const offersWaitingRoom =
    isGuest && !settings.waiting_room && !settings.policy?.locked.includes('waiting_room_enabled');
  const remove: MenuAction = {
    name: 'remove',
    label: menuText.remove,
    icon: 'remove',
    isSevere: true,
    question: menuText.removeQuestion(name),
    hint: menuText.canReturn,
    run: () => hostControls.remove(id),
  };
  return [
    remove,
    {
      name: 'block',
      label: menuText.block,
      icon: 'block',
      isSevere: true,
      question: menuText.blockQuestion(name),
      hint: member.telephone === true ? menuText.callerBlocked : isGuest ? menuText.guestBlocked : menuText.blockedStay,
      option: offersWaitingRoom ? menuText.useWaitingRoom : undefined,
      run: async (_, usesWaitingRoom) => {
        // First, so that they can't slip in between the two.
        try {
          if (usesWaitingRoom) await hostControls.setWaitingRoom(true);
        } finally {
          await hostControls.remove(id, { block: true });
        }
      },
    },
  ];
}
