<script lang="ts">
  // A participant in the list of people: their name, role and state, and their menu.
  import { isMuted, type Member } from '@plenary/client';
  import type { Snippet } from 'svelte';

  import { peopleText } from '../../features/participants/en';
  import PersonName from '../../features/participants/PersonName.svelte';
  import type { Roster } from '../../features/participants/roster.svelte';
  import QualityIndicator from '../../features/quality/QualityIndicator.svelte';
  import { handsText } from '../../features/reactions/en';
  import { webinarText } from '../../features/webinars/en-live';
  import type { WebinarState } from '../../features/webinars/webinar.svelte';
  import { language } from '../../text';
  import { formatterFor } from '../../text/format';
  import Icon from '../../ui/Icon.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import type { IconName } from '../../ui/icons';

  interface Props {
    roster: Roster;
    webinar: WebinarState;
    member: Member;
    menu: Snippet<[Member]>;
    /** The position in the queue of raised hands, starting at 1; 0 if the hand is not raised. */
    handPlace?: number;
    /** Adds a button that invites someone from a webinar's audience on stage. */
    oninvite?: ((member: Member) => void) | undefined;
    /** Adds a button that gives the floor to someone who may not unmute, or takes it back. */
    onfloor?: ((member: Member) => void) | undefined;
  }

  let { roster, webinar, member, menu, handPlace = 0, oninvite, onfloor }: Props = $props();

  const hasCamera = $derived(member.tracks.some((track) => track.source === 'camera' && track.muted !== true));
  const sharesScreen = $derived(member.tracks.some((track) => track.source === 'screen' && track.muted !== true));
  const muted = $derived(isMuted(member));
  const hasFloor = $derived(member.may_unmute === true);
</script>

{#snippet state(icon: IconName, label: string, off = false)}
  <span class="state" class:off class:raised={icon === 'hand'} role="img" aria-label={label} title={label}>
    <Icon name={icon} size={18} />
  </span>
{/snippet}

<div class="person flex-row hover-fill" data-participant={member.id}>
  <PersonName
    {roster}
    {member}
    note={member.stage === 'invited' ? webinarText.isInvited : hasFloor ? webinarText.floor.has : undefined}
  />
  <QualityIndicator {roster} participant={member.id} />
  {#if handPlace > 0}
    <span class="state raised" title={handsText.place(handPlace)} aria-label={handsText.place(handPlace)} role="img">
      <Icon name="hand" size={18} />{formatterFor(language).number(handPlace)}
    </span>
  {:else if member.hand_raised_at !== undefined}{@render state('hand', peopleText.handRaised)}{/if}
  {#if !webinar.isInAudience(member) && !onfloor}
    {#if sharesScreen}{@render state('screen', peopleText.sharesScreen)}{/if}
    {@render state(muted ? 'mic-off' : 'mic', muted ? peopleText.muted : peopleText.unmuted, muted)}
    {#if !member.telephone}{@render state(
        hasCamera ? 'camera' : 'camera-off',
        hasCamera ? peopleText.cameraOn : peopleText.cameraOff,
        !hasCamera,
      )}{/if}
  {:else if oninvite && webinar.isInAudience(member) && member.stage === undefined && !member.telephone}
    <IconButton
      icon="up"
      label={webinarText.inviteOf(roster.nameOf(member))}
      look="hover-fill"
      testid="invite-hand"
      onclick={() => oninvite(member)}
    />
  {/if}
  {#if onfloor}
    <IconButton
      icon={hasFloor ? 'mic-off' : 'mic'}
      label={(hasFloor ? webinarText.floor.takeFrom : webinarText.floor.give)(roster.nameOf(member))}
      look="hover-fill"
      testid={hasFloor ? 'take-floor-back' : 'give-floor'}
      onclick={() => onfloor(member)}
    />
  {/if}
  {@render menu(member)}
</div>

<style>
  .person {
    gap: 0.5rem;
    height: 100%;
    padding-inline: 1rem 0.4rem;
  }

  /* With large text on a phone, the avatar is hidden to make room for the name. */
  @media (max-width: 20rem), (max-height: 14rem) {
    .person > :global(.initials) {
      display: none;
    }
  }

  .state {
    display: flex;
    flex: none;
    align-items: center;
    gap: 0.2rem;
  }

  .off {
    color: var(--quiet);
  }

  .raised {
    color: var(--accent);
    font-weight: 600;
  }
</style>
