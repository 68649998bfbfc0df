<script lang="ts">
  // The learning platforms that use one protocol, and the URLs that they need. Each platform is an API key.
  import { type Api, type ApiKeyDraft, ApiKeys, type ListedApiKey } from '@plenary/client';

  import NewSecret from '../../portal/administration/NewSecret.svelte';
  import Card from '../../portal/Card.svelte';
  import CopyButton from '../../portal/CopyButton.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import { ROOT } from '../../rest/link';
  import { portalText } from '../../text/portal';
  import { date } from '../../text/time';
  import Icon from '../../ui/Icon.svelte';
  import { keysText } from '../keys/en-portal';
  import { apiKeyList } from '../keys/key-list.svelte';
  import RevokeButton from '../keys/RevokeButton.svelte';
  import { integrationsText as words } from './en-portal';
  import PlatformForm from './PlatformForm.svelte';

  let { api, platform }: { api: Api; platform: NonNullable<ApiKeyDraft['platform']> } = $props();

  const PATHS = {
    bigbluebutton: { 'bigbluebutton/': words.bigbluebutton.url },
    lti: { 'lti/login': words.lti.login, 'lti/launch': words.lti.launch, 'lti/keys': words.lti.keys },
  };
  const columns = [keysText.name, keysText.application, keysText.created, ''];
  const { title, intro } = $derived(words[platform]);
  const client = $derived(new ApiKeys(api));
  const keys = $derived(apiKeyList(client, platform));

  const roleName = (role: string): string => (words.lti.roles as Partial<Record<string, string>>)[role] ?? role;

  function hostRoles({ lti, needs_decision }: ListedApiKey, hasInstitution = !needs_decision) {
    return (lti?.host_roles ?? ['instructor']).filter((role) => hasInstitution || role !== 'institution_instructor');
  }

  function decide(key: ListedApiKey, answer: boolean): void {
    void keys.requests.create(async () => {
      await client.update(
        key.id,
        key.lti ? { lti: { host_roles: hostRoles(key, answer) } } : { trust_user_ids: answer },
      );
      await keys.list.reload();
      keys.addButton?.focus();
    });
  }

  async function save(draft: ApiKeyDraft): Promise<void> {
    await keys.add(client.create(draft));
    // A registration by hand has no secret that would take the focus.
    if (keys.created?.key === '') keys.closeForm();
  }
</script>

<Card {title} description={intro} testid={platform}>
  {#snippet actions()}
    <button
      type="button"
      class="button plain small"
      data-testid="add-{platform}"
      bind:this={keys.addButton}
      onclick={() => (keys.isAdding = true)}
    >
      <Icon name="plus" size={18} />{words.add}
    </button>
  {/snippet}
  {#each Object.entries(PATHS[platform]) as [path, label] (path)}
    {@const url = location.origin + ROOT + path}
    <div class="field" role="group" aria-label={label}>
      <span>{label}</span>
      <div class="control-row wrap-row">
        <code class="break-anywhere" data-testid="{platform}-url">{url}</code>
        <CopyButton value={url} label={portalText.administration.copy} />
      </div>
    </div>
  {/each}
  {#if keys.created?.key}
    {#key keys.created}
      <NewSecret
        label={(platform === 'lti' ? words.lti.link : words.bigbluebutton.secret)(keys.created.name)}
        hint={platform === 'lti' ? words.lti.linkHint : words.bigbluebutton.secretHint}
        secret={keys.created.key}
        ondone={() => {
          keys.hideSecret();
          // The platform has probably registered itself meanwhile.
          if (platform === 'lti') void keys.list.reload();
        }}
      />
    {/key}
  {/if}
  {#if keys.isAdding}<PlatformForm {platform} onsave={save} oncancel={() => keys.closeForm()} />{/if}
  {#if keys.requests.error !== ''}<p class="error-text" role="alert">{keys.requests.error}</p>{/if}
  <PagedTable list={keys.list} label={title} {columns} key={({ id }) => id} testid="{platform}-keys">
    {#snippet empty()}<p class="quiet">{words.none}</p>{/snippet}
    {#snippet row(key)}
      <td>
        <bdi>{key.name}</bdi>
        {#if key.expires_at !== null && Date.parse(key.expires_at) <= Date.now()}
          <span class="badge danger">{keysText.expired}</span>
        {/if}
        {#if key.trust_user_ids === false}<br /><span class="small-print">{words.bigbluebutton.doubts}</span>{/if}
        {#if key.lasting_links}<br /><span class="small-print">{words.bigbluebutton.lasting}</span>{/if}
        {#if key.lti}
          <br /><bdi class="small-print break-anywhere">
            {key.lti.issuer === ''
              ? words.lti.pending
              : [key.lti.issuer, key.lti.client_id, key.lti.deployment_ids.join(', ')].join(' · ')}
          </bdi>
          <br /><span class="small-print">{hostRoles(key).map(roleName).join(' · ')}</span>
        {/if}
        {#if key.needs_decision}
          <div class="tight-stack" role="group" aria-labelledby="question-{key.id}">
            <strong id="question-{key.id}">{words[platform].question}</strong>
            {#if !key.lti}<span class="small-print">{words.bigbluebutton.trustHint}</span>{/if}
            <div class="control-row">
              <button
                type="button"
                class="button plain small"
                data-testid="decide-yes"
                onclick={() => decide(key, true)}
              >
                {words.yes}
              </button>
              <button
                type="button"
                class="button plain small"
                data-testid="decide-no"
                onclick={() => decide(key, false)}
              >
                {words.no}
              </button>
            </div>
          </div>
        {/if}
      </td>
      <td><code class="break-anywhere">{key.application}</code></td>
      <td>{keysText.createdBy(date(key.created_at), key.creator_name)}</td>
      <td>
        <RevokeButton kind={platform} question={keysText.revokeQuestion(key.name)} onconfirm={() => keys.revoke(key)} />
      </td>
    {/snippet}
  </PagedTable>
</Card>
