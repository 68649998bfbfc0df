<script lang="ts">
  // The page before a call: the user checks camera and microphone, and enters a name. It is also the waiting room.
  import type { Api, MeetingPreview, PlenaryError } from '@plenary/client';
  import { onDestroy, onMount, tick, untrack } from 'svelte';

  import type { Call } from '../call/call.svelte';
  import Preview from '../call/devices/Preview.svelte';
  import type { SettingsTab } from '../call/devices/settings-tab';
  import type SettingsDialog from '../call/devices/SettingsDialog.svelte';
  import type { DeviceSetup } from '../call/devices/setup';
  import DeviceErrorNotice from '../devices/DeviceErrorNotice.svelte';
  import DeviceSelect from '../devices/DeviceSelect.svelte';
  import LevelMeter from '../devices/LevelMeter.svelte';
  import type { EncryptionState } from '../features/encryption/encryption.svelte';
  import EncryptionNotice from '../features/encryption/EncryptionNotice.svelte';
  import MeetingFacts from '../features/meetings/MeetingFacts.svelte';
  import JoinNotice from '../features/recordings/JoinNotice.svelte';
  import type StreamChoice from '../features/streams/StreamChoice.svelte';
  import { errorMessage } from '../rest/errors';
  import { linkSession } from '../rest/join-link';
  import { signInLink } from '../rest/link';
  import { canResume, type InterruptedCall } from '../storage/interrupted-call';
  import { savePrefs } from '../storage/prefs';
  import { text } from '../text';
  import { brand } from '../ui/brand/brand.svelte';
  import LegalLinks from '../ui/brand/LegalLinks.svelte';
  import Logo from '../ui/brand/Logo.svelte';
  import { CHORDS } from '../ui/key-names';
  import Message from '../ui/Message.svelte';
  import WaitingToJoin from './WaitingToJoin.svelte';

  interface Props {
    meeting: string;
    devices: DeviceSetup;
    encryption: EncryptionState;
    /** Undefined until the call's code has loaded. */
    call: Call | undefined;
    whenLoaded: Promise<Call>;
    api: Api;
    preview: MeetingPreview | undefined;
    /** The URL of the meeting's recap. */
    recap: string;
    suggestedName: string;
    /** The call to rejoin without a click. */
    interrupted?: InterruptedCall | undefined;
    /** Called if the meeting ends before the user is in it. */
    onended: () => void;
  }

  let {
    meeting,
    devices,
    encryption,
    call,
    whenLoaded,
    api,
    preview,
    recap,
    suggestedName,
    interrupted = $bindable(),
    onended,
  }: Props = $props();

  /** A meeting name with more characters than this gets a smaller font. */
  const LONG_NAME = 40;
  /** How long a rejoin waits for the devices and the prepared connection. A permission prompt must not hold it up. */
  const RESUME_WAIT_MS = 5000;

  const { media } = $derived(devices);
  // svelte-ignore state_referenced_locally
  let name = $state(
    preview?.participant?.keepsName ? preview.participant.name : (preview?.accountName ?? suggestedName),
  );
  let password = $state('');
  let isResuming = $state(interrupted !== undefined);
  // svelte-ignore state_referenced_locally
  let needsPassword = $state(preview?.needsPassword === true);
  let error = $state('');
  let silent = $state(false);
  /** The open settings dialog, whose code is loaded on demand. */
  let settings = $state.raw<{ Dialog: typeof SettingsDialog; tab: SettingsTab } | undefined>();
  /** The question of consent to a running stream, whose code is loaded on demand. */
  let Choice = $state.raw<typeof StreamChoice | undefined>();
  /** The user has clicked "Join" before the call's code has loaded. */
  let isEarly = $state(false);
  const waitsAgain = $derived(call?.waitsAgain === true);
  const joining = $derived(isEarly || waitsAgain || call?.phase === 'joining');
  /** Waiting for a busy server, for admission, or for the meeting to start. */
  const isWaiting = $derived(
    waitsAgain || (joining && (call?.queue !== undefined || (call?.waitingFor !== undefined && !call.canStart))),
  );
  /** A host's rule fixes the name. That of a join link is fixed by its application instead. */
  const keepsName = $derived(!linkSession && (preview?.participant?.keepsName ?? preview?.accountName !== undefined));
  const denied = $derived(preview?.denied ?? []);
  /** A microphone or camera that is on would show the user to the other attendees. */
  const isHidden = $derived(denied.includes('see_attendees'));
  const joinsMuted = $derived(isHidden || denied.includes('unmute') || denied.includes('join_unmuted'));
  const joinsWithoutCamera = $derived(isHidden || denied.includes('camera'));
  /** The user joins a webinar's audience, which needs no devices. */
  const isOffStage = $derived(isHidden && denied.includes('unmute') && denied.includes('camera'));
  /** The user is in the call on another device, or in another tab. */
  const isConnected = $derived(preview?.participant?.isConnected === true);
  const mayAddDevice = $derived(preview?.participant?.mayAddDevice === true && !isWaiting);
  const listenOnly = $derived(media.camera === undefined && media.microphone === undefined && !media.opening);
  const action = $derived.by(() => {
    if (isConnected) return text.prejoin.switchHere;
    if (preview?.isHost === true && !preview.isLive) return text.prejoin.start;
    if (isOffStage) return text.prejoin.joinWebinar;
    return listenOnly ? text.prejoin.joinToListen : text.prejoin.join;
  });
  const status = $derived.by(() => {
    if (isConnected) return text.prejoin.connected;
    if (isHidden) return isOffStage ? text.prejoin.webinar : text.prejoin.joinsHidden;
    if (listenOnly) return text.prejoin.listenOnly;
    return joinsMuted ? `${text.prejoin.private} ${text.prejoin.joinsMuted}` : text.prejoin.private;
  });

  let nameField: HTMLInputElement | undefined = $state();
  let passwordField: HTMLInputElement | undefined = $state();
  let joinButton: HTMLButtonElement | undefined = $state();

  $effect(() => {
    if (isWaiting) isResuming = false;
  });

  // A host doesn't wait for the start, but starts the meeting.
  const starts = $derived(joining && !waitsAgain && call?.canStart === true);
  $effect(() => {
    if (starts) untrack(() => void startMeeting());
  });

  // If this fails to load, the call asks.
  $effect(() => {
    if (call && preview?.isStreaming && !isOffStage)
      void import('./call-code').then(async ({ streamParts }) => {
        await streamParts.load();
        Choice = streamParts.module?.StreamChoice;
      });
  });

  async function prepare(): Promise<void> {
    performance.clearMarks('plenary:prepared');
    const loaded = await whenLoaded.catch(() => undefined);
    // The library gets the secret of an encrypted meeting only with the join.
    if (preview?.e2ee !== true) await loaded?.meeting.prepare({ streams: true });
    performance.mark('plenary:prepared');
  }

  onMount(() => {
    // The devices stay as they were in the call, in which a host may have turned them off.
    if (waitsAgain) return;
    // If the name is known, focus "Join": the user only has to press Enter.
    const field = name === '' ? nameField : passwordField;
    (field ?? joinButton)?.focus({ focusVisible: field !== undefined } as FocusOptions);
    const allowed = { ...(joinsMuted && { micOn: false }), ...(joinsWithoutCamera && { cameraOn: false }) };
    const staysClosed = isOffStage || (interrupted !== undefined && interrupted.devices === undefined);
    const opening = staysClosed ? media.openLater() : media.open(interrupted?.devices ?? allowed);
    const ready = Promise.allSettled([prepare(), opening]);
    if (isResuming) void resume(ready);
  });

  async function resume(ready: Promise<unknown>): Promise<void> {
    await whenLoaded.catch(() => undefined);
    await Promise.race([ready, new Promise((resolve) => setTimeout(resolve, RESUME_WAIT_MS))]);
    // Check again, because the call's code may have taken long to load.
    if (interrupted && canResume(interrupted, preview)) await join(interrupted.isSecondDevice);
    [interrupted, isResuming] = [undefined, false];
  }

  /** Joins after a click. Turning a device off here doesn't change the user's preference. */
  function enter(event: Event, secondDevice = false): void {
    event.preventDefault();
    if (joining) return;
    if (secondDevice || joinsMuted) void media.setMic(false);
    if (secondDevice || joinsWithoutCamera) void media.setCamera(false);
    void join(secondDevice);
  }

  async function join(secondDevice = false): Promise<void> {
    if (joining) return;
    performance.mark('plenary:click-join');
    error = '';
    const displayName = name.trim() === '' ? text.profile.guest : name.trim();
    try {
      isEarly = call === undefined;
      const loaded = call ?? (await whenLoaded);
      // Let `JoinNotice` pass the user's consent to a call that has only just loaded.
      if (isEarly) await tick();
      isEarly = false;
      loaded.expect(denied);
      await loaded.join(displayName, needsPassword ? password : undefined, { secondDevice });
      if (!linkSession) savePrefs({ name: name.trim() });
    } catch (cause) {
      const { code } = cause as Partial<PlenaryError>;
      if (code === 'MEETING_ENDED' || code === 'meeting_ended') onended();
      const wrongPassword = code === 'INVALID_MEETING_PASSWORD';
      if (wrongPassword && password === '') error = text.prejoin.passwordNeeded;
      else error = code === 'ACCESS_DENIED' && call?.waitingFor === 'host' ? text.prejoin.denied : errorMessage(cause);
      needsPassword ||= wrongPassword;
      isResuming = false;
      await tick();
      if (wrongPassword) passwordField?.focus();
    }
    // Restore the focus, which the button lost when disabled. After a successful join, the button is gone.
    await tick();
    if (document.activeElement === document.body) joinButton?.focus();
  }

  async function startMeeting(): Promise<void> {
    try {
      await call?.moderation.startMeeting();
    } catch (cause) {
      // Another host may have been faster.
      if (!starts) return;
      call?.cancelJoin();
      error = errorMessage(cause);
    }
  }

  async function openSettings(tab: SettingsTab): Promise<void> {
    try {
      settings = { Dialog: (await import('../call/devices/SettingsDialog.svelte')).default, tab };
    } catch {
      error = text.app.pageNotLoadedHint;
    }
  }

  function toggleMic(): void {
    const micOn = !media.isOn('microphone');
    media.remember({ micOn });
    void media.setMic(micOn);
  }
  function toggleCamera(): void {
    const cameraOn = !media.isOn('camera');
    media.remember({ cameraOn });
    void media.setCamera(cameraOn);
  }
  const shortcuts = [
    { keys: [CHORDS.microphone], label: text.shortcuts.toggleMic, run: toggleMic },
    { keys: [CHORDS.camera], label: text.shortcuts.toggleCamera, run: toggleCamera },
  ];
  // The first load has no room for this code. If it fails to load, so does the call's, which is reported.
  const code = import('../ui/shortcuts').catch(() => undefined);
  const stop = code.then((loaded) => loaded?.useShortcuts(() => (isResuming || isOffStage ? [] : shortcuts)));
  onDestroy(() => void stop.then((run) => run?.()));
</script>

<svelte:head>
  {#if !isResuming}<title>{brand.title(preview?.name)}</title>{/if}
</svelte:head>

{#if isResuming}<Message title={text.connection.reconnecting} details={preview?.name ?? ''} />{:else}
  <div class="page page-frame">
    <header><Logo isLink={!joining} /></header>
    <main class:has-devices={!isOffStage}>
      {#if !isOffStage}
        <section class="preview" aria-label={text.prejoin.preview}>
          <Preview
            {devices}
            {name}
            ontogglemic={toggleMic}
            ontogglecamera={toggleCamera}
            onsettings={(tab) => void openSettings(tab)}
          />
          {#if media.cameraError && media.cameraOn}
            <DeviceErrorNotice error={media.cameraError} onretry={() => void media.setCamera(true)} />
          {/if}
          {#if media.microphoneError}
            <DeviceErrorNotice error={media.microphoneError} onretry={() => void media.setMic(true)} />
          {/if}
        </section>
        <section class="devices loose-stack" aria-label={text.prejoin.devices}>
          <DeviceSelect {media} kind="camera" />
          <div class="small-stack">
            <DeviceSelect {media} kind="microphone" />
            {#if media.microphone}
              <LevelMeter track={media.microphone} onsilence={(now) => (silent = now)} />
              <p class="hint">{silent ? text.prejoin.micSilent : media.micOn ? '' : text.prejoin.micMuted}</p>
            {/if}
          </div>
        </section>
      {/if}
      <form onsubmit={enter}>
        <div hidden={isWaiting}>
          <h1 class:is-long={(preview?.name?.length ?? 0) > LONG_NAME}>
            <bdi>{preview?.name ?? text.prejoin.title}</bdi>
          </h1>
          {#if preview && !isWaiting}<MeetingFacts {preview} {recap} />{/if}
          <p class="quiet" data-testid="prejoin-status">{status}</p>
        </div>
        <label class="field" hidden={isWaiting}>
          <span>{text.profile.name}</span>
          <input
            bind:this={nameField}
            bind:value={name}
            name="name"
            autocomplete="name"
            maxlength="80"
            placeholder={isHidden ? text.profile.hiddenNamePlaceholder : text.profile.namePlaceholder}
            readonly={keepsName || linkSession !== undefined}
            aria-describedby={keepsName ? 'name-hint' : undefined}
            data-testid="name"
          />
        </label>
        {#if keepsName && !isWaiting}<p id="name-hint" class="field-hint">{text.prejoin.keepsName}</p>{/if}
        {#if needsPassword && !isWaiting}
          <label class="field">
            <span>{text.prejoin.password}</span>
            <input
              bind:this={passwordField}
              bind:value={password}
              type="password"
              autocomplete="off"
              data-testid="password"
            />
          </label>
          {#if preview?.signedIn !== true}<a href={signInLink()} data-testid="sign-in">
              {text.prejoin.invitedSignIn}
            </a>{/if}
        {/if}
        {#if !joining}<EncryptionNotice {encryption} isSetUp={preview?.e2ee !== false} />{/if}
        <!-- An answer from before the call must not replace one that was given in it. -->
        {#if !waitsAgain}<JoinNotice recordings={call?.recordings} {meeting} {api} asks={!isOffStage} />{/if}
        {#if Choice && call && !waitsAgain}<Choice liveStream={call.liveStream} />{/if}
        {#if call && isWaiting}<WaitingToJoin {call} {preview} />{/if}
        {#if mayAddDevice}<p id="join-too-hint" class="field-hint">{text.prejoin.joinTooHint}</p>{/if}
        <div class="actions control-row" hidden={isWaiting && error === ''}>
          <button bind:this={joinButton} class="button" hidden={isWaiting} disabled={joining} data-testid="join">
            {joining ? text.prejoin.joining : action}
          </button>
          {#if mayAddDevice}
            <button
              type="button"
              class="button plain"
              disabled={joining}
              aria-describedby="join-too-hint"
              data-testid="join-too"
              onclick={(event) => enter(event, true)}
            >
              {text.prejoin.joinToo}
            </button>
          {/if}
          {#if error !== ''}<p class="error-text" role="alert" data-testid="error">{error}</p>{/if}
        </div>
      </form>
    </main>
    <LegalLinks />
    {#if settings}<settings.Dialog {devices} tab={settings.tab} onclose={() => (settings = undefined)} />{/if}
  </div>
{/if}

<style>
  main {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    grid-template-areas: 'form';
    align-content: center;
    gap: 1.1rem clamp(1.5rem, 5vw, 4.5rem);
    width: 100%;
    max-width: 28rem;
    margin: 0 auto;
    padding: 1.5rem 0 3vh;
  }

  .has-devices {
    grid-template-columns: minmax(0, 1.55fr) minmax(17rem, 1fr);
    grid-template-areas: 'preview form' 'devices form';
    max-width: 70rem;
  }

  .actions > * {
    flex: auto;
  }

  .actions p {
    flex-basis: 100%;
  }

  .preview,
  form {
    display: grid;
    gap: 1.1rem;
    min-width: 0;
  }

  .preview {
    grid-area: preview;
  }

  form {
    grid-area: form;
    align-self: center;
  }

  .devices {
    grid-area: devices;
    grid-template-columns: repeat(2, minmax(0, 1fr));
    align-items: start;
  }

  h1 {
    overflow-wrap: anywhere;
  }

  input:read-only {
    background: var(--sunken);
  }

  #name-hint {
    margin-top: -0.7rem;
  }

  .is-long {
    font-size: 1.35rem;
  }

  .hint {
    color: var(--quiet);
    min-height: 1.4em;
    font-size: 0.85rem;
    line-height: 1.4;
  }

  .quiet {
    margin-top: 0.5rem;
  }

  @media (max-width: 820px) {
    .page {
      padding-bottom: 8rem;
    }

    /* The preview would push "Join" off the screen. */
    .actions {
      position: fixed;
      z-index: 1;
      inset: auto 0 0;
      padding: 0.75rem max(1.25rem, 50vw - 17rem) max(0.75rem, env(safe-area-inset-bottom));
      border-top: 1px solid var(--line);
      background: var(--ground);
    }

    /* A control that gets the focus must not end up behind it. */
    .page :global(*) {
      scroll-margin-bottom: 8rem;
    }

    .has-devices {
      grid-template-columns: minmax(0, 1fr);
      grid-template-areas: 'preview' 'form' 'devices';
      align-content: start;
      gap: 1.5rem;
      max-width: 34rem;
      padding-top: 1.25rem;
    }
  }

  @media (max-width: 480px) {
    .devices {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
