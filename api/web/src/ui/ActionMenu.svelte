<script lang="ts">
  // A button with a menu of actions. The button is hidden if there are no actions.
  import { callErrorMessage } from '../rest/errors';
  import Icon from './Icon.svelte';
  import Menu from './Menu.svelte';
  import type { MenuAction } from './menu-item';
  import type { Notices } from './notices.svelte';

  interface Props {
    /** Shows the errors of actions. It can be omitted if the actions show their errors themselves. */
    notices?: Notices;
    label: string;
    /** A function is called only while the menu is open, and must return at least one action. */
    actions: readonly MenuAction[] | (() => readonly MenuAction[]);
    testids: { button: string; menu: string };
  }

  let { notices, label, actions, testids }: Props = $props();

  let open = $state(false);

  async function run(action: MenuAction, value: string, hasOption?: boolean): Promise<void> {
    try {
      await action.run(value, hasOption);
    } catch (cause) {
      if (notices === undefined) throw cause;
      notices.show({ key: 'action', title: action.label, text: callErrorMessage(cause) });
    }
  }
</script>

{#if typeof actions === 'function' || actions.length > 0}
  <div>
    <button
      type="button"
      class="icon-button"
      aria-haspopup="menu"
      aria-expanded={open}
      aria-label={label}
      title={label}
      data-testid={testids.button}
      onclick={() => (open = !open)}
    >
      <Icon name="more" size={20} />
    </button>
    {#if open}
      <!-- Shortcuts are off, because they don't apply to the menu's subject. -->
      <Menu
        {label}
        items={(typeof actions === 'function' ? actions() : actions).map((action) => ({
          ...action,
          name: `action-${action.name}`,
          run: (value, hasOption) => run(action, value, hasOption),
        }))}
        shortcuts={false}
        testid={testids.menu}
        onclose={() => (open = false)}
      />
    {/if}
  </div>
{/if}

<style>
  div {
    flex: none;
  }

  button:hover,
  button[aria-expanded='true'] {
    background: rgb(128 128 128 / 30%);
  }
</style>
