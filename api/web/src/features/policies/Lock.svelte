<script lang="ts">
  // Locks one of the meeting defaults.
  import type { LockableSetting, Policy } from '@plenary/client';

  import { policiesText } from './en-portal';
  import { withLock } from './settings';

  let { policy = $bindable(), setting, name }: { policy: Policy; setting: LockableSetting; name: string } = $props();

  const words = policiesText.meetings;
</script>

<label class="control-label">
  <input
    type="checkbox"
    class="checkbox"
    aria-label={words.lockOf(name)}
    data-testid="lock-{setting}"
    bind:checked={() => policy.locked.includes(setting), (on) => (policy.locked = withLock(policy.locked, setting, on))}
  />
  {words.lock}
</label>

<style>
  label {
    gap: 0.4rem;
    min-height: 48px;
    font-size: 0.9rem;
    cursor: pointer;
  }
</style>
