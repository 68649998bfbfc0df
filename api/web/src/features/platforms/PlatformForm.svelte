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
  /** Whether each lets only the members of a course into its rooms. Elsewhere, any account has a user ID. */
  const PRODUCTS = new Map([
    ['Moodle', true],
    ['Canvas', true],
    ['Greenlight', false],
    ['Nextcloud', false],
  ]);
  let product = $state('');
  /** The checkbox overrides this, until another platform is chosen. */
  let trustsUserIds = $derived(PRODUCTS.get(product) ?? false);
  let hasLastingLinks = $state(false);
  let isDynamic = $state(true);
  const ROLES = Object.keys(words.lti.roles) as (keyof typeof words.lti.roles)[];
  let hosts = $state<typeof ROLES>(['instructor']);
  /** Unless they were changed, the server chooses the roles, so that a replacement keeps its own. */
  let hasChosen = $state(false);
  const chosenHosts = $derived(hasChosen ? { host_roles: hosts } : {});
  const lti = $state({ issuer: '', client_id: '', deployment_ids: '', authorization_url: '', jwks_url: '' });

  /** Pasted values often end in a space, and launches must match them exactly. Browsers trim the fields for URLs. */
  const registration = (): ApiKeyDraft['lti'] => ({
    ...lti,
    ...chosenHosts,
    issuer: lti.issuer.trim(),
    client_id: lti.client_id.trim(),
    deployment_ids: lti.deployment_ids.match(/[^\s,]+/gu) ?? [],
  });

  const save = (name: string): Promise<void> =>
    onsave({
      name,
      application,
      platform,
      lti: platform !== 'lti' ? undefined : isDynamic ? { dynamic: true, ...chosenHosts } : registration(),
      lasting_links: hasLastingLinks || undefined,
      trust_user_ids: trustsUserIds || undefined,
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

<KeyForm
  kind={platform}
  submit={platform === 'lti' && isDynamic ? words.lti.createLink : words[platform].create}
  onsave={save}
  {oncancel}
>
  <ApplicationField kind={platform} required bind:value={application} />
  {#if platform === 'lti'}
    <label class="control-label">
      <input type="checkbox" data-testid="lti-dynamic" bind:checked={isDynamic} />{words.lti.dynamic}
    </label>
    {#if !isDynamic}
      {@render field('issuer')}
      <div class="form-row">{@render field('client_id')}{@render field('deployment_ids')}</div>
      <div class="form-row">{@render field('authorization_url', 'url')}{@render field('jwks_url', 'url')}</div>
    {/if}
    <div class="tight-stack" role="group" aria-labelledby="lti-hosts">
      <strong id="lti-hosts">{words.lti.hosts}</strong>
      {#each ROLES as role (role)}
        <label class="control-label">
          <input
            type="checkbox"
            value={role}
            data-testid="lti-{role}"
            bind:group={hosts}
            onchange={() => (hasChosen = true)}
          />{words.lti.roles[role]}
        </label>
      {/each}
    </div>
  {:else}
    <label class="field">
      <span>{words.bigbluebutton.product}</span>
      <select required data-testid="bigbluebutton-product" bind:value={product}>
        <option value="" disabled>{words.bigbluebutton.chooseProduct}</option>
        {#each PRODUCTS.keys() as name (name)}<option value={name}>{name}</option>{/each}
        <option value="other">{words.bigbluebutton.otherProduct}</option>
      </select>
    </label>
    <label class="control-label">
      <input
        type="checkbox"
        aria-describedby="trust-hint"
        data-testid="trust-user-ids"
        bind:checked={trustsUserIds}
      />{words.bigbluebutton.trust}
    </label>
    <p class="field-hint" id="trust-hint">{words.bigbluebutton.trustHint}</p>
    <label class="control-label">
      <input
        type="checkbox"
        aria-describedby="lasting-hint"
        data-testid="lasting-links"
        bind:checked={hasLastingLinks}
      />{words.bigbluebutton.lasting}
    </label>
    <p class="field-hint" id="lasting-hint">{words.bigbluebutton.lastingHint}</p>
    <p>{words.bigbluebutton.switching}</p>
  {/if}
</KeyForm>
