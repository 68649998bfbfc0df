<script lang="ts">
  // A dialog for an action that needs a second user, such as the new organiser of a meeting.
  import { type Api, Users } from '@plenary/client';

  import ActionDialog from '../../portal/ActionDialog.svelte';
  import { type Choice, choiceOf, MAX_CHOICES } from '../../portal/administration/choices';
  import Picker from '../../portal/administration/Picker.svelte';
  import { portalText } from '../../text/portal';
  import { usersText } from './en-portal';
  import { isOutsider } from '../../portal/administration/outsiders';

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

  /** One person may have two users with the same address, so each choice shows its sign-in method. */
  async function find(text: string): Promise<Choice[]> {
    const { users } = await new Users(api).list(text);
    return users
      .filter((one) => one.user_id !== except && one.is_disabled !== true && !isOutsider(one))
      .slice(0, MAX_CHOICES)
      .map((one) => ({
        ...choiceOf(one),
        detail: [one.email, usersText.signIn[one.sign_in]].filter(Boolean).join(' · '),
      }));
  }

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
    {find}
    onchoose={(choice) => (user = choice)}
  />
  {#if user?.detail}<p class="quiet wrap-text">{user.detail}</p>{/if}
</ActionDialog>
