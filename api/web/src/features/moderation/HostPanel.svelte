<script lang="ts">
  // The host controls: who can join, what attendees can do, and actions that affect everyone.
  import { isWebinar, type ApiError, type LockableSetting, type PermissionName } from '@plenary/client';

  import { callErrorMessage } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Switch from '../../ui/Switch.svelte';
  import type { TelephoneState } from '../telephone/telephone.svelte';
  import TelephoneControls from '../telephone/TelephoneControls.svelte';
  import { everyoneText as words } from './en';
  import type { Moderation } from './moderation.svelte';
  import type { Permissions } from './permissions.svelte';
  import PermissionSwitches from './PermissionSwitches.svelte';
  import { PERMISSIONS } from './presets';

  interface Props {
    moderation: Moderation;
    permissions: Permissions;
    telephone: TelephoneState;
  }

  let { moderation, permissions, telephone }: Props = $props();

  const requests = new Requests((error) => {
    const { status, code } = error as Partial<ApiError>;
    const needsRegularHost = status === 403 && code !== 'POLICY_DENIED' && !permissions.isRegularHost;
    return needsRegularHost ? words.keptOff : callErrorMessage(error);
  });
  const { run } = requests;
  const { hostControls, seats } = $derived(moderation);
  const { settings } = $derived(permissions);
  const available = $derived(PERMISSIONS.filter(isAvailable));
  /** An acting host can turn the waiting room on, but not off. */
  const isWaitingRoomFixed = $derived(settings.waiting_room && !permissions.isRegularHost);
  const isLocked = (setting: LockableSetting): boolean => settings.policy?.locked.includes(setting) === true;
  const locksWaitingRoom = $derived(settings.waiting_room && isLocked('waiting_room_enabled'));
  /** Confirms an action whose effect is not visible in this panel. */
  let confirmation = $state('');

  /** False if the permission's feature is disabled for the whole meeting, including hosts. */
  function isAvailable(permission: PermissionName): boolean {
    // Encryption needs everyone to know everyone.
    if (permission === 'see_attendees') return !moderation.isEncrypted;
    if (permission === 'ask' || permission === 'ask_anonymously') return !settings.disabled.includes('questions');
    if (permission === 'edit_notes') return true;
    return permissions.denial(permission === 'join_unmuted' ? 'unmute' : permission) === undefined;
  }

  async function setLimit({ currentTarget: field }: { currentTarget: HTMLInputElement }): Promise<void> {
    // An invalid number stays, so that the browser's explanation makes sense.
    if (field.reportValidity() && !(await run(hostControls.setLimit(Number(field.value)))))
      field.value = String(seats.limit);
  }

  async function act(request: Promise<void>, done: string): Promise<void> {
    confirmation = '';
    if (await run(request)) confirmation = done;
  }

  /** An acting host can limit the chat, but not lift a limit. */
  const isHistoryFixed = $derived(settings.chat_history_hidden === true && !permissions.isRegularHost);
  const privateChat = $derived(settings.private_chat_limited === true ? 'hosts' : 'everyone');

  async function setPrivateChat({ currentTarget: select }: { currentTarget: HTMLSelectElement }): Promise<void> {
    const isSet = await run(hostControls.setPrivateChat(select.value === 'hosts' ? 'hosts' : 'everyone'));
    if (!isSet) select.value = privateChat;
  }

  function playSound(on: boolean): Promise<boolean> {
    moderation.setSound(on);
    return Promise.resolve(true);
  }
</script>

{#if requests.error !== ''}<p class="error" role="alert">{requests.error}</p>{/if}
<section>
  <h3 class="panel-hint">{words.audio}</h3>
  <div class="control-row">
    <button
      type="button"
      class="button small"
      data-testid="mute-all"
      onclick={() => void act(hostControls.mute(), words.muted)}
    >
      <Icon name="mic-off" size={18} />{words.mute}
    </button>
    <button
      type="button"
      class="button plain small"
      data-testid="ask-all"
      onclick={() => void act(hostControls.askToUnmute(), words.asked)}
    >
      {words.askToUnmute}
    </button>
  </div>
  <p class="quiet" role="status" class:visually-hidden={confirmation === ''}>{confirmation}</p>
</section>
<section role="group" aria-labelledby="host-access">
  <h3 class="panel-hint" id="host-access">{words.access}</h3>
  <Switch
    label={words.lock}
    hint={words.lockHint}
    on={settings.locked}
    testid="lock"
    onchange={(on) => run(hostControls.lock(on))}
  />
  <Switch
    label={words.waitingRoom}
    hint={locksWaitingRoom ? words.lockedByPolicy : isWaitingRoomFixed ? words.waitingRoomFixed : words.waitingRoomHint}
    on={settings.waiting_room}
    isFixed={locksWaitingRoom || isWaitingRoomFixed}
    testid="use-waiting-room"
    onchange={(on) => run(hostControls.setWaitingRoom(on))}
  />
  <Switch label={words.sound} on={moderation.sound} testid="knock-sound" onchange={playSound} />
  {#if seats.limit !== undefined}
    <label class="limit flex-row">
      <span>
        <span id="host-limit-name">{words.limit}</span>
        <small class="quiet" id="host-limit-hint">{words.seats(seats.taken, seats.limit)} {words.limitHint}</small>
      </span>
      <input
        type="number"
        class="text-input"
        required
        min="1"
        max={seats.highest}
        value={seats.limit}
        readonly={!permissions.isRegularHost}
        aria-labelledby="host-limit-name"
        aria-describedby="host-limit-hint"
        data-testid="host-limit"
        onchange={(event) => void setLimit(event)}
      />
    </label>
  {/if}
  {#if permissions.isRegularHost}<TelephoneControls {telephone} {run} />{/if}
</section>
<section role="group" aria-labelledby="host-permissions">
  <h3 class="panel-hint" id="host-permissions">{words.attendeesCan}</h3>
  <PermissionSwitches
    names={available}
    denied={settings.denied}
    locked={settings.policy?.locked}
    hints={isWebinar(settings) ? { see_attendees: words.revealsLeft } : {}}
    onchange={(permission, isGranted) => run(hostControls.permit(permission, isGranted))}
  />
  <p class="quiet">{words.exceptions}</p>
</section>
{#if !settings.disabled.includes('chat')}
  <section role="group" aria-labelledby="host-chat">
    <h3 class="panel-hint" id="host-chat">{words.chat}</h3>
    <label class="field">
      <span>{words.privateChat}</span>
      <select
        value={privateChat}
        disabled={isLocked('private_chat') || (privateChat === 'hosts' && !permissions.isRegularHost)}
        data-testid="private-chat"
        onchange={(event) => void setPrivateChat(event)}
      >
        <option value="everyone">{words.privateChats.everyone}</option>
        <option value="hosts">{words.privateChats.hosts}</option>
      </select>
    </label>
    {#if isLocked('private_chat')}<p class="quiet" data-testid="private-chat-locked">{words.lockedByPolicy}</p>{/if}
    <Switch
      label={words.chatHistory}
      hint={isLocked('chat_history')
        ? words.lockedByPolicy
        : isHistoryFixed
          ? words.chatHistoryFixed
          : words.chatHistoryHint}
      on={settings.chat_history_hidden !== true}
      isFixed={isLocked('chat_history') || isHistoryFixed}
      testid="chat-history"
      onchange={(on) => run(hostControls.setChatHistory(on ? 'visible' : 'hidden'))}
    />
  </section>
{/if}

<style>
  section {
    padding: 0.9rem 1rem;
  }

  section + section {
    border-top: 1px solid var(--line);
  }

  h3 {
    margin: 0 0 0.4rem;
    font-weight: 600;
  }

  .field {
    margin-bottom: 0.5rem;
  }

  .limit {
    justify-content: space-between;
    gap: 0.8rem;
    margin-top: 0.25rem;
  }

  .limit small {
    display: block;
    font-size: 0.82rem;
    line-height: 1.35;
  }

  .limit input {
    flex: none;
    width: 6.5rem;
  }

  .button {
    flex: 1 1 auto;
  }

  p {
    margin-top: 0.4rem;
    font-size: 0.82rem;
  }

  /* The error stays in view, because the switch that failed can be far down. */
  .error {
    position: sticky;
    z-index: 1;
    top: 0;
    margin: 0;
    padding: 0.6rem 1rem;
    background: var(--danger-soft);
    color: var(--text);
    font-size: 0.92rem;
  }
</style>
