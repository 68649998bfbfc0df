<script lang="ts">
  // My account.
  import ChangePassword from '../../features/profiles/ChangePassword.svelte';
  import { myAccountText } from '../../features/profiles/en-portal';
  import MyData from '../../features/profiles/MyData.svelte';
  import Profile from '../../features/profiles/Profile.svelte';
  import UnconfirmedEmails from '../../features/profiles/UnconfirmedEmails.svelte';
  import CalendarFeed from '../../features/scheduling/CalendarFeed.svelte';
  import Card from '../../portal/Card.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import Portal from '../../portal/Portal.svelte';
  import ThemeChoice from '../../ui/ThemeChoice.svelte';

  const { title, appearance, appearanceHint } = myAccountText;
</script>

<Portal {title}>
  {#snippet children(session)}
    <div class="stack">
      <PageHeader {title} />
      <UnconfirmedEmails {session} />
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
