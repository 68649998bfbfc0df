<script lang="ts">
  // A meeting's page. It checks whether the user can join, and as whom. It then shows `PreJoin`, the call, and finally
  // why the call ended.
  import { hasWebRtc } from '@plenary/client';
  import { onMount, untrack } from 'svelte';

  import type { Call } from '../call/call.svelte';
  import { DeviceSetup } from '../call/devices/setup';
  import type { Embedded } from '../call/embedded.svelte';
  import ExitLink from '../features/embedding/ExitLink.svelte';
  import { EncryptionState, provideEncryption } from '../features/encryption/encryption.svelte';
  import { Entry } from '../features/meetings/entry.svelte';
  import { returningText } from '../features/participants/en';
  import { recordingText } from '../features/recordings/en';
  import { rememberConfirmation } from '../features/registrations/confirmation';
  import { errorMessage } from '../rest/errors';
  import { confirmationIn, invitationIn, joinTokenIn, linkTo, ROOT, signInLink, userTokenIn } from '../rest/link';
  import { Requests } from '../rest/requests.svelte';
  import { canResume, saveInterruptedCall, takeInterruptedCall } from '../storage/interrupted-call';
  import { forgetOwnImages, loadPrefs } from '../storage/prefs';
  import { keyIn, linkWith } from '../storage/secrets';
  import { text } from '../text';
  import ConfirmButton from '../ui/ConfirmButton.svelte';
  import Message from '../ui/Message.svelte';
  import { reloadPage } from '../ui/reload';
  import type CallPage from './CallView.svelte';
  import Lazy from './Lazy.svelte';
  import NotLoaded from './NotLoaded.svelte';
  import PreJoin from './PreJoin.svelte';

  interface Props {
    meeting: string;
    /** The page's URL is that of a personal room, and leads to another meeting for each visit. */
    isPersonalRoom?: boolean;
    embedded?: Embedded | undefined;
  }

  let { meeting, isPersonalRoom = false, embedded }: Props = $props();

  const devices = new DeviceSetup();
  const { media } = devices;
  // Before `Entry` takes the fragment out of the address.
  // svelte-ignore state_referenced_locally
  const confirmation = rememberConfirmation(meeting, location.hash);
  // `meeting` never changes during the life of a page.
  // svelte-ignore state_referenced_locally
  const entry = new Entry(meeting);
  const { api } = entry;
  // The node injects this setting into the HTML.
  const warmStandby = document.getElementById('app')?.dataset['warmStandby'] !== undefined;
  // svelte-ignore state_referenced_locally
  const encryption = new EncryptionState(meeting);
  provideEncryption(encryption);
  const needsSecret = $derived(entry.step === 'ready' && encryption.preventsJoining(entry.preview?.e2ee === true));
  const registers = $derived(confirmation !== undefined || entry.preview?.registration !== undefined);
  const recap = $derived(`${ROOT}m/${meeting}/recap`);
  const requests = new Requests(errorMessage);
  /** The user was in the call as a signed-in host or co-host. The call forgets this when they leave. */
  let wasHost = $state(false);
  /** The call that a reload has interrupted, until this page has begun to rejoin it or has found that it can't. */
  // svelte-ignore state_referenced_locally
  let interrupted = $state.raw(embedded?.interrupted ?? takeInterruptedCall(meeting));

  /** Undefined until the call's code has loaded, which happens while the user looks at the preview. */
  let loaded = $state.raw<{ call: Call; CallView: typeof CallPage } | undefined>();
  let failedToLoad = $state(false);
  /** Whether to build the call's view ahead of the join. */
  let buildsView = $state(false);
  const call = $derived(loaded?.call);
  // A page that was offline at the time learns of a removal when it reconnects.
  const wasRemoved = $derived(call?.phase === 'ended' && ['removed', 'ACCESS_DENIED'].includes(call.close?.code ?? ''));
  let isRemovalChecked = $state(false);
  /** The user is blocked, or may turn out to be. */
  const isShutOut = $derived(entry.isBlocked || (wasRemoved && !isRemovalChecked));
  const mayJoin = $derived(
    hasWebRtc() &&
      entry.step === 'ready' &&
      !entry.hasEnded &&
      !entry.isBlocked &&
      !registers &&
      call?.phase !== 'ended' &&
      !call?.waitsAgain,
  );
  const whenLoaded = import('./call-code').then(({ Call, CallView, installDebug, prefetch }) => {
    prefetch();
    // In a later task, so that the preview can start to connect first.
    setTimeout(() => (buildsView = true));
    const call = new Call(linkTo(location.origin, meeting), devices, encryption, api, { warmStandby });
    installDebug(call);
    void checked.then(() => embedded?.follow(call, () => interrupted));
    loaded = { call, CallView };
    return call;
  });
  whenLoaded.catch(() => {
    failedToLoad = true;
    media.close();
  });

  const checked = entry.check();
  // Before `PreJoin` is created, which would rejoin.
  $effect.pre(() => {
    if (interrupted === undefined || entry.step === 'checking') return;
    const needsUser =
      entry.step !== 'ready' || entry.isBlocked || needsSecret || !canResume(interrupted, entry.preview);
    if (needsUser || failedToLoad || (call && call.phase !== 'idle')) interrupted = undefined;
  });
  $effect(() => {
    // A room token loses a host's rights when its owner leaves, so only those who are signed in can end the meeting.
    if (call?.phase === 'live')
      wasHost = call.meeting.joinedAsHost && call.permissions.isRegularHost && entry.preview?.signedIn === true;
  });
  $effect(() => {
    if (call) call.link = linkWith(linkTo(location.origin, entry.preview?.code ?? meeting), encryption.secret);
  });
  $effect(() => {
    // Ask the server for recordings, since the page doesn't know of those made before a reload.
    const isOver = call?.phase === 'ended' ? call.close?.code !== 'removed' : entry.hasEnded;
    if (isOver) void entry.findRecordings();
  });

  $effect(() => {
    if (wasRemoved) void untrack(() => entry.checkBlock()).then(() => (isRemovalChecked = true));
    else isRemovalChecked = false;
  });

  function rejoin(ended: Call): void {
    // Check again, because the meeting may have ended in the meantime.
    void entry.check();
    ended.phase = 'idle';
    [wasHost, requests.error] = [false, ''];
  }

  async function endMeeting(left: Call): Promise<void> {
    await api.endMeeting(meeting, { keepScheduled: true });
    left.hasEndedIt = true;
  }

  /** The meeting has ended while the user was about to join it. In a personal room, they wait for the next visit. */
  function missed(): void {
    if (isPersonalRoom) location.reload();
    else void entry.check();
  }

  async function forgetMe(): Promise<void> {
    forgetOwnImages();
    if (api.person) await entry.forget(api.person);
    if (embedded) location.reload();
    else location.assign(ROOT);
  }

  onMount(() => {
    const devicesChanged = (): void => void media.followDevices();
    // `mediaDevices` is undefined on pages without HTTPS.
    const mediaDevices = navigator.mediaDevices as MediaDevices | undefined;
    mediaDevices?.addEventListener('devicechange', devicesChanged);
    // Only a frame still has its fragment.
    const { hash } = location;
    const hasNewSecret = (): boolean =>
      location.hash !== hash &&
      [confirmationIn, invitationIn, joinTokenIn, userTokenIn, keyIn].some((find) => find(location.hash) !== undefined);
    const pageHidden = ({ persisted }: PageTransitionEvent): void => {
      // A page in the back/forward cache could wake up much later, and a new link may be that of another person.
      if (persisted || hasNewSecret()) call?.dispose();
      // Closing the socket would mean leaving. The browser closes it as "going away", and the node keeps our place.
      else saveInterruptedCall(meeting, interrupted ?? call?.interrupted);
    };
    // Reload for a link with a secret: opening one in a tab that already shows the meeting changes only the fragment.
    const hashChanged = (): void => {
      if (hasNewSecret()) reloadPage();
    };
    addEventListener('pagehide', pageHidden);
    addEventListener('hashchange', hashChanged);
    return () => {
      mediaDevices?.removeEventListener('devicechange', devicesChanged);
      removeEventListener('pagehide', pageHidden);
      removeEventListener('hashchange', hashChanged);
      call?.dispose();
      media.close();
    };
  });
</script>

{#snippet waysOn(call: Call, isOver: boolean)}
  {#if call.close?.code !== 'removed'}
    <a
      class="button"
      class:plain={!isOver}
      href={recap}
      data-testid="recap"
      onclick={() => call.recordings.keepAccess()}
    >
      {text.prejoin.recap}
    </a>
  {/if}
  {#if call.recordings.wasRecorded || entry.hasRecordings}
    <a
      class="button plain"
      href={call.recordings.pageOf()}
      data-testid="recordings"
      onclick={() => call.recordings.keepAccess()}
    >
      {recordingText.all}
    </a>
  {/if}
  <ExitLink home={text.call.home} plain />
  {#if api.person && !isShutOut}
    {@const words = returningText}
    <ConfirmButton
      label={words.forgetMe}
      question={words.forgetQuestion}
      confirm={words.forgetConfirm}
      testid="forget-me"
      confirmtestid="forget-confirm"
      onconfirm={() => void forgetMe()}
    />
  {/if}
  {#if call.notes.Unsaved && call.notes.connection}<call.notes.Unsaved connection={call.notes.connection} />{/if}
{/snippet}

{#snippet askForSecret()}
  <Lazy
    page={import('../features/encryption/AskForSecret.svelte')}
    props={{ encryption, meeting, preview: entry.preview }}
  />
{/snippet}

{#if loaded && (loaded.call.isJoined || (buildsView && mayJoin))}
  <loaded.CallView call={loaded.call} />
{/if}
{#if failedToLoad}
  <NotLoaded />
{:else if call?.isJoined}
  <!-- The call's view has the whole page. -->
{:else if encryption.isChanging}
  {@render askForSecret()}
{:else if call?.hasEndedIt}
  <Message title={text.call.youEnded} details={text.call.youEndedHint}>{@render waysOn(call, true)}</Message>
{:else if call?.phase === 'ended'}
  {@const left = call.close === undefined || call.close.code === 'left'}
  {@const isOver = call.close?.code === 'meeting_ended' || call.close?.code === 'MEETING_ENDED'}
  {@const [title, details] = left
    ? [text.call.left, wasHost ? text.call.stillRunning : '']
    : isOver
      ? [errorMessage(call.close), text.call.endedHint]
      : [text.call.over, errorMessage(call.close)]}
  <Message {title} {details}>
    {#if !isOver && !isShutOut}
      <button class="button" data-testid="rejoin" onclick={() => rejoin(call)}>{text.call.rejoin}</button>
    {/if}
    {#if left && wasHost}
      <ConfirmButton
        label={text.controls.end}
        question={text.call.endQuestion}
        confirm={text.call.endNow}
        testid="end-after-leaving"
        confirmtestid="end-after-leaving-now"
        onconfirm={() => void requests.create(() => endMeeting(call))}
      />
    {/if}
    {@render waysOn(call, isOver)}
    {#if requests.error !== ''}<p class="failure error-text" role="alert">{requests.error}</p>{/if}
  </Message>
{:else if entry.step === 'missing'}
  <Message title={text.errors.MEETING_NOT_FOUND}><ExitLink /></Message>
{:else if entry.hasEnded}
  <Message title={text.errors.MEETING_ENDED} details={entry.preview?.name ?? ''}>
    {#if call}{@render waysOn(call, true)}{/if}
  </Message>
{:else if entry.step === 'ready' && entry.isBlocked}
  <Message title={text.errors.ACCESS_DENIED}><ExitLink /></Message>
{:else if entry.step === 'ready' && registers}
  <Lazy
    page={import('../features/registrations/RegistrationPage.svelte')}
    props={{ api, meeting, preview: entry.preview, confirmation }}
  />
{:else if !hasWebRtc()}
  <Message title={text.prejoin.noWebRtc} details={text.prejoin.noWebRtcHint} />
{:else if entry.step === 'choosing'}
  <Lazy
    page={import('../features/meetings/ChoosePerson.svelte')}
    props={{ entry, otherLabel: returningText.joinAsOther }}
  />
{:else if entry.step === 'ready' && entry.preview?.needsAccount}
  {@const words = text.prejoin}
  <Message
    title={words.accountNeeded}
    details={loadPrefs().account === '' ? words.accountNeededHint : words.otherAccountHint}
  >
    <a class="button" href={signInLink()} data-testid="sign-in">{text.landing.signIn}</a>
  </Message>
{:else if needsSecret}
  {@render askForSecret()}
{:else if entry.step === 'ready'}
  <PreJoin
    {meeting}
    {devices}
    {encryption}
    {call}
    {whenLoaded}
    {api}
    {recap}
    preview={entry.preview}
    bind:interrupted
    suggestedName={interrupted?.name ?? call?.roster.self?.name ?? entry.name}
    onended={missed}
  />
{/if}

<style>
  .failure {
    flex-basis: 100%;
  }
</style>
