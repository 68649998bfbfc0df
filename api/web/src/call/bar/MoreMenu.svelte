<script lang="ts">
  // The "More" button, with its menu and the menu of layouts.
  import ReactionChoices from '../../features/reactions/ReactionChoices.svelte';
  import { text } from '../../text';
  import Menu from '../../ui/Menu.svelte';
  import RoundButton from '../../ui/RoundButton.svelte';
  import type { Call } from '../call.svelte';
  import { toggleMenu } from './actions';
  import type { Control } from './controls';
  import LayoutMenu from './LayoutMenu.svelte';
  import { moreItems } from './more-items';

  /** `overflow` has the controls that don't fit into the bar. */
  let { call, overflow }: { call: Call; overflow: readonly Control[] } = $props();

  const close = (): void => void (call.openMenu = undefined);
  const news = $derived([...overflow, ...moreItems(call)].reduce((sum, { badge }) => sum + (badge ?? 0), 0));

  function react(reaction: string): void {
    close();
    call.reactions.react(reaction);
  }
</script>

<div>
  <RoundButton
    icon="more"
    label={text.controls.more}
    badge={news}
    testid="more"
    hasMenu
    expanded={call.openMenu !== undefined}
    onclick={() => toggleMenu(call, call.openMenu ?? 'more')}
  />
  {#if call.openMenu === 'more'}
    <Menu
      label={text.controls.more}
      items={[...overflow.filter(({ name }) => name !== 'react'), ...moreItems(call)]}
      onclose={close}
    >
      {#snippet top()}
        {#if overflow.some(({ name }) => name === 'react')}<ReactionChoices role="menuitem" onreact={react} />{/if}
      {/snippet}
    </Menu>
  {:else if call.openMenu === 'layout'}
    <LayoutMenu view={call.view} onclose={close} />
  {/if}
</div>
