<script lang="ts">
  // The page `/m/CODE`. It finds the meeting, and waits for the owner of a personal room. The URL stays the short one.
  import { ApiError, type CodeTarget, openPersonalRoom, resolveCode } from '@plenary/client';
  import { onMount } from 'svelte';

  import { codesText as words } from '../features/codes/en';
  import JoinField from '../features/codes/JoinField.svelte';
  import { PageApi } from '../rest/access';
  import { errorMessage } from '../rest/errors';
  import { ROOT, signInLink, userTokenIn } from '../rest/link';
  import { loadPrefs, loadUserToken } from '../storage/prefs';
  import { brand } from '../ui/brand/brand.svelte';
  import Message from '../ui/Message.svelte';
  import Meeting from './Meeting.svelte';

  let { code }: { code: string } = $props();

  /** How often a visitor asks whether the room is open. */
  const POLL_MS = 4000;

  const api = new PageApi(ROOT, { userToken: userTokenIn(location.hash) ?? loadUserToken() });

  let target = $state.raw<CodeTarget | undefined>();
  let failure = $state.raw<unknown>();
  let timer: ReturnType<typeof setTimeout> | undefined;

  async function resolve(): Promise<void> {
    try {
      const found = await api.withValidToken(() => resolveCode(api, code));
      if (target === undefined) void brand.load({ campus_id: found.campus_id });
      const opens = found.meeting_id === null && found.room?.is_own === true;
      target = opens ? { ...found, meeting_id: (await openPersonalRoom(api)).meeting_id } : found;
    } catch (cause) {
      // A waiting visitor sits out a network problem.
      if (target === undefined || isUnknown(cause)) failure = cause;
    }
    if (failure === undefined && target?.meeting_id === null) timer = setTimeout(() => void resolve(), POLL_MS);
  }

  function isUnknown(cause: unknown): boolean {
    return cause instanceof ApiError && cause.code === 'MEETING_NOT_FOUND';
  }

  onMount(() => {
    void resolve();
    return () => clearTimeout(timer);
  });
</script>

{#if isUnknown(failure)}
  <Message title={words.unknown} details={words.unknownHint}><div class="again"><JoinField /></div></Message>
{:else if failure !== undefined}
  <Message title={words.notOpened} details={errorMessage(failure)}>
    <button type="button" class="button" onclick={() => location.reload()}>{words.tryAgain}</button>
  </Message>
{:else if target?.meeting_id}
  <Meeting meeting={target.meeting_id} isPersonalRoom={target.room !== null} />
{:else if target?.room}
  <Message title={words.room(target.room.owner_name)} details={words.waiting(target.room.owner_name)}>
    {#if loadPrefs().account === ''}<a href={signInLink()} data-testid="sign-in">{words.ownerSignIn}</a>{/if}
  </Message>
{/if}

<style>
  .again {
    width: min(22rem, 85vw);
    text-align: start;
  }
</style>
