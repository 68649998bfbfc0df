<script lang="ts">
  // The form for a new BigBlueButton secret or LTI registration.
  import type { ApiKeyDraft } from '@plenary/client';

  import ApplicationField from '../keys/ApplicationField.svelte';
  import KeyForm from '../keys/KeyForm.svelte';
  import { integrationsText as words } from './en-portal';

  interface Props {
    platform: NonNullable<ApiKeyDraft['platform']>;
    onsave: (draft: ApiKeyDraft) => Promise<void>;
    oncancel: () => void;
  }

  let { platform, onsave, oncancel }: Props = $props();

  let application = $state('');
  let trustsUserIds = $state(true);
  const lti = $state({ issuer: '', client_id: '', deployment_ids: '', authorization_url: '', jwks_url: '' });

  /** Pasted values often end in a space, and launches must match them exactly. Browsers trim the fields for URLs. */
  const registration = (): ApiKeyDraft['lti'] => ({
    ...lti,
    issuer: lti.issuer.trim(),
    client_id: lti.client_id.trim(),
    deployment_ids: lti.deployment_ids.match(/[^\s,]+/gu) ?? [],
  });

  const save = (name: string): Promise<void> =>
    onsave({
      name,
      application,
      platform,
      lti: platform === 'lti' ? registration() : undefined,
      trust_user_ids: trustsUserIds ? undefined : false,
    });
</script>

{#snippet field(name: keyof typeof lti, type = 'text')}
  <label class="field">
    <span>{words.lti[name]}</span>
    <input
      required
      {type}
      dir="ltr"
      autocapitalize="none"
      spellcheck="false"
      data-testid="lti-{name}"
      bind:value={lti[name]}
    />
  </label>
{/snippet}

<KeyForm kind={platform} submit={words[platform].create} onsave={save} {oncancel}>
  <ApplicationField kind={platform} required bind:value={application} />
  {#if platform === 'lti'}
    {@render field('issuer')}
    <div class="form-row">{@render field('client_id')}{@render field('deployment_ids')}</div>
    <div class="form-row">{@render field('authorization_url', 'url')}{@render field('jwks_url', 'url')}</div>
  {:else}
    <label class="control-label">
      <input type="checkbox" data-testid="trust-user-ids" bind:checked={trustsUserIds} />{words.bigbluebutton.trust}
    </label>
    <p>{words.bigbluebutton.switching}</p>
  {/if}
</KeyForm>
