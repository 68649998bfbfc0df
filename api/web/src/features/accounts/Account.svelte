<script lang="ts">
  // My account.
  import Card from '../../portal/Card.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import Portal from '../../portal/Portal.svelte';
  import { portalText } from '../../text/portal';
  import ThemeChoice from '../../ui/ThemeChoice.svelte';
  import CalendarFeed from '../scheduling/CalendarFeed.svelte';
  import ChangePassword from './ChangePassword.svelte';
  import MyData from './MyData.svelte';
  import Profile from './Profile.svelte';

  const { title, appearance, appearanceHint } = portalText.myAccount;
</script>

<Portal {title}>
  {#snippet children(session)}
    <div class="stack">
      <PageHeader {title} />
      <Profile {session} />
      <Card title={appearance} description={appearanceHint} testid="appearance"><ThemeChoice /></Card>
      {#if session.me.has_password}<ChangePassword {session} />{/if}
      <CalendarFeed {session} />
      <MyData {session} />
    </div>
  {/snippet}
</Portal>

<style>
  div {
    width: 100%;
    max-width: 46rem;
    margin: 0 auto;
  }
</style>
