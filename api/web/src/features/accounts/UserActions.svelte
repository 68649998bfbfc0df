<script lang="ts">
  // The menu of one user, and the dialogs of its actions.
  import { ApiError, createResetLink, type TenantUser, Users } from '@plenary/client';

  import ActionDialog from '../../portal/ActionDialog.svelte';
  import type { Choice } from '../../portal/administration/choices';
  import type { Session } from '../../portal/session';
  import { dateTime } from '../../text/time';
  import Icon from '../../ui/Icon.svelte';
  import Menu from '../../ui/Menu.svelte';
  import type { MenuItem } from '../../ui/menu-item';
  import { saveFile } from '../../ui/save-file';
  import CallsDialog from './CallsDialog.svelte';
  import ChooseUserDialog from './ChooseUserDialog.svelte';
  import { usersText as words } from './en-portal';
  import LinkDialog from './LinkDialog.svelte';
  import { isOutsider } from '../../portal/administration/outsiders';
  import RoleField from './RoleField.svelte';
  import { ADMIN } from './roles';

  interface Unconfirmed {
    kind: 'email' | 'name';
    value: string;
  }

  interface Props {
    session: Session;
    user: TenantUser;
    name: string;
    /** The user types to offer. */
    types: readonly string[];
    /** Called after an action, with a sentence about its result. */
    ondone: (message: string) => void;
    onerror: (error: unknown) => void;
  }

  let { session, user, name, types, ondone, onerror }: Props = $props();

  const users = $derived(new Users(session.api));
  const isSelf = $derived(user.user_id === session.me.user_id);
  let isOpen = $state(false);
  let dialog = $state<'role' | 'calls' | 'link' | 'disable' | 'remove' | 'erase' | undefined>();
  /** The transfer can interrupt another dialog, which then returns and shows the result. */
  let isTransferring = $state(false);
  let transferred = $state('');
  let role = $state<string | null>(null);
  let toConfirm = $state.raw<Unconfirmed | undefined>();
  let reset = $state.raw<{ link: string; expires_at: string } | undefined>();

  const items = $derived.by(() => {
    const hasAccount = user.sign_in === 'password';
    const isDisabled = user.is_disabled === true;
    const canSignIn = hasAccount || user.sign_in === 'provider';
    const denied = hasAccount ? undefined : words.role.fromProvider;
    const all: (MenuItem | false)[] = [
      user.unconfirmed_name !== undefined && confirmation({ kind: 'name', value: user.unconfirmed_name }),
      ...(user.unconfirmed_emails ?? []).map((value) => confirmation({ kind: 'email', value })),
      canSignIn && {
        name: 'change-role',
        label: words.role.change,
        icon: 'shield',
        denied,
        run: askForRole,
      },
      hasAccount &&
        !isDisabled && {
          name: 'reset-password',
          label: words.reset.action,
          icon: 'key',
          run: () => createLink().catch(onerror),
        },
      { name: 'user-calls', label: words.calls.action, icon: 'camera', run: () => (dialog = 'calls') },
      { name: 'export-user', label: words.export.action, icon: 'download', run: () => save().catch(onerror) },
      !isOutsider(user) && {
        name: 'transfer-meetings',
        label: words.transfer.action,
        icon: 'calendar',
        run: () => (isTransferring = true),
      },
      !isSelf &&
        !isOutsider(user) && {
          name: 'link-user',
          label: words.link.action,
          icon: 'link',
          run: () => (dialog = 'link'),
        },
      isDisabled && {
        name: 'enable-user',
        label: words.enable.action,
        icon: 'unlock',
        run: () => enable().catch(onerror),
      },
      !isDisabled && !isSelf && canSignIn && severe('disable', 'lock'),
      // Administrators remove themselves on the page of their account.
      hasAccount && !isSelf && severe('remove', 'remove'),
      !isSelf && !user.linked_user_ids?.includes(session.me.user_id) && severe('erase', 'delete'),
    ];
    return all.filter((item) => item !== false);
  });

  function severe(action: 'disable' | 'remove' | 'erase', icon: MenuItem['icon']): MenuItem {
    return { name: `${action}-user`, label: words[action].action, icon, isSevere: true, run: () => (dialog = action) };
  }

  function confirmation(detail: Unconfirmed): MenuItem {
    const label = words.confirm.action(detail.value);
    return { name: `confirm-${detail.value}`, label, icon: 'check', run: () => (toConfirm = detail) };
  }

  async function confirm({ kind, value }: Unconfirmed): Promise<void> {
    await users.confirm(user.user_id, kind === 'email' ? { email: value } : { name: value });
    ondone(words.confirm.done);
  }

  function askForRole(): void {
    role = user.user_type;
    if (user.sign_in === 'password') dialog = 'role';
    else ondone(words.role.fromProvider);
  }

  async function changeRole(): Promise<void> {
    await users.setType(user.user_id, role);
    // The navigation and the right to see this page depend on the role.
    if (isSelf) location.reload();
    else finish(words.role.done(name));
  }

  async function enable(): Promise<void> {
    await users.enable(user.user_id);
    ondone(words.enable.done(name));
  }

  async function createLink(): Promise<void> {
    reset = await createResetLink(session.api, user.user_id);
  }

  async function save(): Promise<void> {
    saveFile(await users.export(user.user_id), `${user.email ?? user.user_id}.json`);
    ondone(words.export.done(name));
  }

  async function transfer(to: Choice): Promise<void> {
    const message = words.transfer.done(to.name, await users.transferMeetings(user.user_id, to.id));
    if (dialog === undefined) ondone(message);
    else transferred = message;
  }

  async function link(to: Choice): Promise<void> {
    await users.link(user.user_id, to.id);
    finish(words.link.done);
  }

  function finish(message: string): void {
    dialog = undefined;
    ondone(message);
  }

  function onclose(): void {
    [dialog, transferred] = [undefined, ''];
  }
</script>

<div class="menu-anchor">
  <button
    type="button"
    class="icon-button hover-fill"
    aria-haspopup="menu"
    aria-expanded={isOpen}
    aria-label={words.actions(name)}
    data-testid="user-actions"
    onclick={() => (isOpen = !isOpen)}
  >
    <Icon name="more" size={20} />
  </button>
  {#if isOpen}<Menu label={words.actions(name)} {items} onclose={() => (isOpen = false)} />{/if}
</div>

{#if reset}
  <LinkDialog
    title={words.reset.title(name)}
    hint={words.reset.hint(dateTime(reset.expires_at))}
    link={reset.link}
    onclose={() => (reset = undefined)}
  />
{:else if toConfirm}
  {@const detail = toConfirm}
  <ActionDialog
    title={words.confirm.action(detail.value)}
    name="confirmation"
    choices={[{ label: words.confirm.submit, testid: 'submit-confirmation', run: () => confirm(detail) }]}
    dismiss={words.cancel}
    onclose={() => (toConfirm = undefined)}
  >
    <p>{words.confirm[detail.kind](name)}</p>
  </ActionDialog>
{:else if isTransferring}
  <ChooseUserDialog
    api={session.api}
    name="transfer"
    title={words.transfer.title(name)}
    words={words.transfer}
    except={user.user_id}
    run={transfer}
    onclose={() => (isTransferring = false)}
  />
{:else if dialog === 'calls'}
  <CallsDialog {users} user={user.user_id} {name} {onclose} />
{:else if dialog === 'link'}
  <ChooseUserDialog
    api={session.api}
    name="link-user"
    title={words.link.title(name)}
    words={words.link}
    except={user.user_id}
    isSevere
    run={link}
    {onclose}
  />
{:else if dialog === 'role'}
  <ActionDialog
    title={words.role.title(name)}
    name="role"
    choices={[{ label: words.role.save, testid: 'confirm-role', run: changeRole }]}
    dismiss={words.cancel}
    explain={(error) => (error instanceof ApiError && error.code === 'CONFLICT' ? words.role.last : undefined)}
    {onclose}
  >
    <RoleField known={types} bind:value={role} />
    {#if user.user_type === ADMIN && role !== ADMIN}<p>{words.role.demotion}</p>{/if}
  </ActionDialog>
{:else if dialog !== undefined}
  {@const action = dialog}
  {@const isId = !user.user_id.startsWith('mailto:')}
  {@const send = () => (action === 'erase' ? users.erase(user.user_id, { isId }) : users[action](user.user_id))}
  {@const run = () => send().then(() => finish(words[action].done(name)))}
  <ActionDialog
    title={words[action].title(name)}
    name={action}
    choices={[{ label: words[action].action, testid: `confirm-${action}`, isSevere: true, run }]}
    dismiss={words.cancel}
    {onclose}
  >
    <ul class="tight-stack">
      {#each words[action].effects as effect (effect)}<li>{effect}</li>{/each}
      {#if action === 'erase' && user.sign_in === 'provider' && !user.is_disabled}<li>{words.erase.returns}</li>{/if}
      {#if action === 'erase' && user.linked_user_ids}
        <li>
          <strong>{words.erase.linked}</strong>
          {#each user.linked_user_ids as id (id)}<br /><bdi class="break-anywhere">{id}</bdi>{/each}
        </li>
      {/if}
    </ul>
    {#if transferred !== ''}
      <p role="status" data-testid="transferred"><strong>{transferred}</strong></p>
    {:else if !isOutsider(user)}
      <div class="control-row">
        <button
          type="button"
          class="button plain small"
          data-testid="transfer-first"
          onclick={() => (isTransferring = true)}
        >
          {words.transfer.first}
        </button>
      </div>
    {/if}
    {#if action === 'erase'}
      <label class="control-label">
        <input type="checkbox" required data-testid="understood" />{words.erase.understood}
      </label>
    {/if}
  </ActionDialog>
{/if}

<style>
  .menu-anchor {
    position: relative;
    width: fit-content;
    margin-inline-start: auto;
  }

  ul {
    margin: 0;
    padding-inline-start: 1.2rem;
  }

  label {
    font-weight: 600;
  }

  input {
    flex: none;
    width: 18px;
    height: 18px;
    margin: 0;
    accent-color: var(--danger);
  }
</style>
