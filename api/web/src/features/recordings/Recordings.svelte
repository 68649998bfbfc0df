<script lang="ts">
  // A meeting's recording pages: the list of recordings, and the player.
  import { ApiError } from '@plenary/client';

  import Frame from '../../portal/Frame.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import Loading from '../../portal/Loading.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { PageApi } from '../../rest/access';
  import { errorMessage } from '../../rest/errors';
  import { linkSession } from '../../rest/join-link';
  import { isPersonalInvitation, isShareId, linkTo, ROOT, shareTokenIn } from '../../rest/link';
  import { loadPrefs, rememberSecret, saveReturnPath } from '../../storage/prefs';
  import { rememberedPeople } from '../../storage/remembered';
  import { text } from '../../text';
  import ExitLink from '../embedding/ExitLink.svelte';
  import ChoosePerson from '../meetings/ChoosePerson.svelte';
  import { Entry } from '../meetings/entry.svelte';
  import { returningText } from '../participants/en';
  import { recordingsText as words, sharesText } from './en-portal';
  import InvitationField from './InvitationField.svelte';
  import { firstWithAccess } from './link-access';
  import RecordingList from './RecordingList.svelte';
  import RecordingPage from './RecordingPage.svelte';

  const props: { meeting: string; recording: string | undefined } = $props();
  // These props never change during the life of a page.
  // svelte-ignore state_referenced_locally
  const { meeting, recording } = props;

  const shareToken = shareTokenIn(location.hash);
  /** A learning platform's link is a signed token, unlike the secret of a share. */
  const isOfPlatform = shareToken?.startsWith('share_eyJ') === true;
  const entry = new Entry(meeting);
  // `Entry` removes the fragment. A share's link isn't personal, and must survive copying and bookmarking.
  if (shareToken !== undefined) history.replaceState(history.state, '', `#share=${shareToken}`);
  // Guests fall back to their room token if the cluster doesn't issue rejoin tokens.
  entry.api.roomToken = rememberSecret('room', meeting, undefined);
  const hidesMeeting = isShareId(meeting);
  if (hidesMeeting) {
    // The id of a share has no preview.
    entry.isKnown = shareToken === undefined || entry.api.userToken !== undefined || loadPrefs().account !== '';
    entry.step = 'ready';
  } else void entry.check();
  const invitation = rememberSecret('invitation', meeting, undefined);
  const links = [shareToken, isPersonalInvitation(invitation) ? invitation : undefined].flatMap((userToken) =>
    userToken === undefined ? [] : [new PageApi(ROOT, { userToken })],
  );

  /** The user's identity is known once the entry is ready. A share's link needs none. */
  const isReady = $derived(entry.step === 'ready' || (entry.step === 'choosing' && shareToken !== undefined));
  const hasIdentity = $derived(isReady && (entry.isKnown || entry.api.roomToken !== undefined));
  const [first, ...others] = $derived(hasIdentity ? [entry.recordingsApi(), ...links] : links);

  let failure = $state.raw<unknown>();
  const status = $derived(failure instanceof ApiError ? failure.status : undefined);
  /** Only a learning platform's links fail in this way. Its users have no account here. */
  const hasExpired = $derived(
    shareToken !== undefined && failure instanceof ApiError && failure.code === 'TOKEN_EXPIRED',
  );
  const needsAccount = $derived((isReady && first === undefined) || (status === 401 && !linkSession));
  const [title, hint] = $derived.by((): [string, string] => {
    if (needsAccount) return [words.signIn, words.signInHint];
    if (status === 404) return [sharesText.unavailable, sharesText.unavailableHint];
    return [failure === undefined ? words.title : errorMessage(failure), ''];
  });

  /** Runs requests. If one fails and the page has nothing else to show, the page shows the error. */
  function loader(api: PageApi): <T>(request: () => Promise<T>, isNeeded: boolean) => Promise<T> {
    return async (request, isNeeded) => {
      try {
        // A second attempt without the link's token would hide why it was refused.
        const isShare = shareToken !== undefined && api.userToken === shareToken;
        return await (isShare ? request() : api.withValidToken(request));
      } catch (error) {
        if (isNeeded) failure = error;
        throw error;
      }
    };
  }

  function useInvitation(token: string): void {
    rememberSecret('invitation', meeting, token);
    location.reload();
  }
</script>

<svelte:window onhashchange={() => location.reload()} />

{#if entry.step === 'choosing' && !isReady}
  <ChoosePerson {entry} otherLabel={returningText.other} />
{:else}
  <Frame title={words.title} {isOfPlatform}>
    {#if entry.step === 'missing'}
      <PageHeader title={text.errors.MEETING_NOT_FOUND} />
      <div><ExitLink /></div>
    {:else if hasExpired}
      <PageHeader title={sharesText.linkExpired} description={sharesText.linkExpiredHint} />
    {:else if needsAccount || failure !== undefined}
      {@const isAnonymous = !entry.isKnown && (needsAccount || status === 404)}
      <PageHeader {title} description={hint} />
      <div class="control-row">
        {#if needsAccount || isAnonymous}
          <a
            class="button"
            href="{ROOT}login"
            data-testid="sign-in"
            onclick={() => saveReturnPath(location.pathname + location.search + location.hash)}
          >
            {text.landing.signIn}
          </a>
        {/if}
        {#each isAnonymous ? rememberedPeople(meeting) : [] as person (person.participant)}
          <button
            class="button plain"
            data-testid="continue-as"
            onclick={() => void entry.choose(person).then(() => (failure = undefined))}
          >
            {returningText.continueAs(person.name)}
          </button>
        {/each}
        <button type="button" class="button plain" onclick={() => location.reload()}>{words.tryAgain}</button>
        {#if entry.hasEnded || hidesMeeting || shareToken !== undefined}
          <ExitLink plain />
        {:else}
          <a class="button plain" href={linkTo(location.origin, meeting)}>{words.backToMeeting}</a>
        {/if}
      </div>
      {#if isAnonymous && shareToken === undefined}<InvitationField oninvitation={useInvitation} />{/if}
    {:else if isReady && first}
      <Loaded promise={firstWithAccess([first, ...others], meeting, recording)}>
        {#snippet children(api)}
          {#if recording === undefined}
            <RecordingList {api} {meeting} hasEnded={entry.hasEnded} load={loader(api)} />
          {:else}
            <RecordingPage
              {api}
              {meeting}
              id={recording}
              hasList={!hidesMeeting && (shareToken === undefined || api.userToken !== shareToken)}
              load={loader(api)}
            />
          {/if}
        {/snippet}
      </Loaded>
    {:else}
      <Loading />
    {/if}
  </Frame>
{/if}
