<script lang="ts">
  import type { ListedMeeting } from '@plenary/client';

  import { allMeetingsText } from './en-portal';

  let { status }: { status: ListedMeeting['status'] } = $props();
</script>

<span class="badge" class:good={status === 'live'} class:warn={status === 'paused'}>
  {allMeetingsText.statuses[status]}
</span>
