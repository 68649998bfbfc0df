<script lang="ts">
  // The result of a test sign-in. The server's explanations name configuration keys, and are in English.
  import type { SignInTest } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Table from '../../portal/Table.svelte';
  import { usersText } from '../accounts/en-portal';
  import { roleName } from '../accounts/roles';
  import { singleSignOnText as words } from './en-portal';

  let { result }: { result: SignInTest } = $props();

  const { user, failure, notes, received } = $derived(result);
  const shown = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));
  const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
</script>

{#snippet explanation(message: string)}
  <span lang="en" dir="ltr">
    {#each capitalised(message).split('`') as part, index (index)}{#if index % 2 === 1}<code>
          {part}
        </code>{:else}{part}{/if}{/each}
  </span>
{/snippet}

<Card title={user ? words.works(result.provider) : words.fails(result.provider)} testid="test-result">
  {#if user}
    <dl>
      <dt class="quiet">{usersText.columns.name}</dt>
      <dd><bdi>{user.name ?? words.missing}</bdi></dd>
      <dt class="quiet">{usersText.columns.email}</dt>
      <dd><bdi>{user.email ?? words.missing}</bdi></dd>
      <dt class="quiet">{usersText.columns.role}</dt>
      <dd><bdi>{roleName(user.user_type)}</bdi></dd>
      <dt class="quiet">{words.userId}</dt>
      <dd><bdi>{user.user_id}</bdi></dd>
      <dt class="quiet">{words.tenant}</dt>
      <dd><bdi>{user.campus_id}</bdi></dd>
    </dl>
  {/if}
  {#if failure}<p role="alert">{@render explanation(failure.message)}</p>{/if}
</Card>
{#if notes.length > 0}
  <Card title={words.notes} testid="test-notes">
    {#each notes as { message, is_warning: isWarning } (message)}
      <p>
        {#if isWarning}<span class="badge warn">{words.warning}</span>{/if}
        {@render explanation(message)}
      </p>
    {/each}
  </Card>
{/if}
{#each received as { source, claims } (source)}
  <Card title={words.claimsOf(source)} testid="claims-{source}">
    <Table label={words.claimsOf(source)} columns={[words.claim, words.value]} rows={Object.entries(claims)}>
      {#snippet row([name, value])}
        <td><code dir="ltr">{name}</code></td>
        <td><bdi>{shown(value)}</bdi></td>
      {/snippet}
    </Table>
  </Card>
{/each}

<style>
  dl {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 0.4rem 1.5rem;
    margin: 0;
  }

  dd {
    margin: 0;
  }

  bdi,
  p {
    overflow-wrap: anywhere;
  }
</style>
