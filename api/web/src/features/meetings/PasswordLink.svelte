<script lang="ts">
  // Says that a meeting needs a password. Hosts can copy and revoke the link that passes it.
  import type { HostControls } from '@plenary/client';
  import { onMount } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { Copier } from '../../ui/copier.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { passwordLinkText as words } from './en';

  type Links = Pick<HostControls, 'invitationLink' | 'revokeInvitationLink'>;

  interface Props {
    /** The meeting's usual link, which may contain an encryption key. */
    link: string;
    /** Undefined unless the user is a host or co-host. */
    links: Links | undefined;
    /** Called with the link that bypasses the password, whenever it changes. */
    onlink?: (link: string) => void;
  }

  let { link, links, onlink }: Props = $props();

  const requests = new Requests();
  const copier = new Copier(text.call.copyLinkYourself);
  let secret = $state<string | null>(null);
  let isRevoked = $state(false);
  /** The link is never displayed, because hosts share their screens. */
  const passing = $derived.by(() => {
    const [path = '', key] = link.split('#');
    return secret === null ? undefined : `${path}#invitation=${secret}${key === undefined ? '' : `&${key}`}`;
  });

  const load = (request: ReturnType<Links['invitationLink']>): Promise<boolean> =>
    requests.run(request.then(({ invitation }) => void (secret = invitation)));

  async function revoke(from: Links): Promise<void> {
    isRevoked = await load(from.revokeInvitationLink());
  }

  // Load it ahead, because Safari allows copying only while it handles the click.
  onMount(() => {
    if (links !== undefined) void load(links.invitationLink());
  });
  $effect(() => {
    if (passing !== undefined) onlink?.(passing);
  });
</script>

<div class="one-column" data-testid="password-link">
  <p class="quiet">{words.needed} {links === undefined ? '' : words.hint}</p>
  {#if links !== undefined && passing !== undefined}
    <div class="control-row">
      <button
        type="button"
        class="button plain small"
        data-testid="copy-password-link"
        onclick={() => void copier.copy(passing)}
      >
        <Icon name={copier.isCopied ? 'check' : 'copy'} size={18} />
        <span aria-live="polite">{copier.isCopied ? text.call.linkCopied : words.copy}</span>
      </button>
      <ConfirmButton
        label={words.revoke}
        question={words.revokeQuestion}
        confirm={words.revoke}
        testid="revoke-link"
        confirmtestid="revoke-link-now"
        onconfirm={() => void revoke(links)}
      />
    </div>
    <p role="status" class:visually-hidden={!isRevoked}>{isRevoked ? words.revoked : ''}</p>
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</div>

<style>
  .one-column {
    gap: 0.5rem;
  }
</style>
