<script lang="ts">
  // Warns that invitees get no email.
  import Icon from '../../ui/Icon.svelte';
  import { schedulingText } from './en-portal';
</script>

<p class="warn-colours" data-testid="no-mail">
  <Icon name="warning" size={20} /><span class="wrap-text">{schedulingText.noMail}</span>
</p>

<style>
  p {
    display: flex;
    gap: 0.6rem;
    padding: 0.65rem 0.8rem;
    border-radius: var(--radius-s);
    font-size: 0.92rem;
  }
</style>
