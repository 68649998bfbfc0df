<script lang="ts">
  // The content of the open side panel.
  import { canModerate } from '@plenary/client';

  import { CAPTIONS } from '../../features/captions/captions.svelte';
  import { CHAT } from '../../features/chat/chat.svelte';
  import { NOTES } from '../../features/notes/notes.svelte';
  import { text } from '../../text';
  import type { Call } from '../call.svelte';
  import { otherPanels } from './panels';
  import { SHEET } from './sheet';

  let { call }: { call: Call } = $props();

  const { polls, questions, chat, captions, breakouts, moderation, roster, permissions, notices } = $derived(call);

  $effect(() => {
    if (call.openPanel === 'host' && roster.self !== undefined && !canModerate(roster.self)) call.openPanel = undefined;
  });

  $effect(() => {
    // Try again if the prefetch has failed.
    if (otherPanels.module === undefined) void otherPanels.load();
  });

  /** On a phone, the panel would cover the people in the new room. */
  function showRoom(): void {
    if (SHEET.current) call.openPanel = undefined;
  }
</script>

{#if otherPanels.module}
  {@const { ActivitiesPanel, BreakoutsPanel, CaptionsPanel, ChatPanel, HostPanel, ParticipantMenu, PeoplePanel } =
    otherPanels.module}
  {#if call.openPanel === 'people'}
    <PeoplePanel {moderation} {roster} {permissions} webinar={call.webinar} link={call.link}>
      {#snippet menu(member)}<ParticipantMenu {call} {member} />{/snippet}
    </PeoplePanel>
  {:else if call.openPanel === CHAT}
    <ChatPanel {chat} {breakouts} {roster} {permissions} />
  {:else if call.openPanel === CAPTIONS}
    <CaptionsPanel {captions} {roster} {permissions} {notices} isConnected={call.phase === 'live'} />
  {:else if call.openPanel === NOTES}
    <otherPanels.module.SharedNotes {call} />
  {:else if call.openPanel === 'activities'}
    <ActivitiesPanel {polls} {questions} {roster} {permissions} {notices} bind:tab={call.activityTab} />
  {:else if call.openPanel === 'breakouts'}
    <BreakoutsPanel {breakouts} {roster} {permissions} whiteboards={call.whiteboards} onentered={showRoom} />
  {:else if call.openPanel === 'host'}
    <HostPanel {moderation} {permissions} telephone={call.telephone} />
  {/if}
{:else if otherPanels.hasFailed}
  <p role="alert">{text.controls.panelNotLoaded}</p>
{:else}
  <p aria-busy="true">{text.controls.loading}</p>
{/if}

<style>
  p {
    padding: 1rem;
  }
</style>
