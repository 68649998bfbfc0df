<script lang="ts">
  // A dialog for an action that needs a second user, such as the new organiser of a meeting.
  import type { Api } from '@plenary/client';

  import { portalText } from '../../text/portal';
  import ActionDialog from '../ActionDialog.svelte';
  import { type Choice, findPeople } from './choices';
  import Picker from './Picker.svelte';

  interface Props {
    api: Api;
    name: string;
    title: string;
    words: { field: string; effect: string; confirm: string };
    /** The id of a user who can't be chosen. */
    except?: string;
    isSevere?: boolean;
    run: (user: Choice) => Promise<void>;
    onclose: () => void;
  }

  let { api, name, title, words, except, isSevere = false, run, onclose }: Props = $props();

  const { cancel, findUser } = portalText.administration;
  let user = $state.raw<Choice | undefined>();

  async function confirm(): Promise<void> {
    if (user) await run(user);
  }
</script>

<ActionDialog
  {title}
  {name}
  choices={[{ label: words.confirm, testid: `confirm-${name}`, isSevere, isDisabled: !user, run: confirm }]}
  dismiss={cancel}
  {onclose}
>
  <p>{words.effect}</p>
  <Picker
    label={words.field}
    placeholder={findUser}
    chosen={user?.name}
    testid="other-user"
    find={async (text) => (await findPeople(api, text)).filter(({ id }) => id !== except)}
    onchoose={(choice) => (user = choice)}
  />
  {#if user?.detail}<p class="quiet wrap-text">{user.detail}</p>{/if}
</ActionDialog>
