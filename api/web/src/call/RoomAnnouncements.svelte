<script lang="ts">
  // Announces to screen readers what others see on the stage or in a panel, and what no notice reports.
  import { canModerate, hasTrack, type Member, type PollInfo, type QuestionInfo } from '@plenary/client';
  import { untrack } from 'svelte';

  import { roomNewsText as words } from '../features/participants/en-live';
  import { questionsText } from '../features/questions/en';
  import { announce } from '../ui/announce';
  import type { Call } from './call.svelte';

  let { call }: { call: Call } = $props();

  const { roster, polls, questions, notices, moderation } = $derived(call);

  /** Announces what `describe` says about each change of a value. `first` replaces the value that it has now. */
  function watch<T>(value: () => T, describe: (now: T, before: T) => (string | false)[], first = untrack(value)): void {
    let before = first;
    $effect(() => {
      const now = value();
      untrack(() => describe(now, before).forEach((sentence) => announce(sentence || '')));
      before = now;
    });
  }

  const hasNotice = (key: string): boolean => notices.shown.some((notice) => notice.key === key);
  const earlier = <T extends { id: string }>(list: readonly T[], { id }: T): T | undefined =>
    list.find((one) => one.id === id);

  function describePoll({ question, status, voted, results }: PollInfo, before: PollInfo | undefined): string | false {
    if (status === 'open' && before?.status !== 'open')
      return voted !== true && !hasNotice('polls') && words.pollOpened(question);
    if (before === undefined) return false;
    if (status === 'closed' && before.status === 'open') return words.pollClosed(question);
    return results !== undefined && before.results === undefined && words.pollResults(question);
  }

  const describeQuestion = ({ own, answer, text }: QuestionInfo, before: QuestionInfo | undefined): string | false =>
    own === true &&
    before !== undefined &&
    answer !== undefined &&
    answer !== before.answer &&
    words.answered(text, answer);

  watch(
    () => (call.sound.isSecondDevice ? [] : polls.list),
    (now, before) => now.map((poll) => describePoll(poll, earlier(before, poll))),
    [],
  );
  watch(
    () => questions.list.filter(({ own }) => own),
    (now, before) => now.map((question) => describeQuestion(question, earlier(before, question))),
  );
  watch(
    (): Member[] =>
      [...roster.participants.values()].filter((one) => one.id !== roster.selfId && hasTrack(one, 'screen')),
    (now, before) => [
      ...before.map((one) => !earlier(now, one) && words.notSharing(roster.nameOf(one))),
      ...now.map((one) => !earlier(before, one) && words.sharing(roster.nameOf(one))),
    ],
    [],
  );
  watch(
    () => call.notes.current?.shown === true,
    (isShown, wasShown) => [isShown !== wasShown && (isShown ? words.notesShown : words.notesHidden)],
    false,
  );
  $effect(() =>
    questions.client.on('asked', ({ text }) => {
      if (call.openPanel === 'activities' && canModerate(roster.self)) announce(`${questionsText.asked}: ${text}`);
    }),
  );
  watch(
    () => moderation.paused,
    (isPaused, wasPaused) => [wasPaused && !isPaused && words.resumed],
  );
  watch(
    () => call.phase,
    (now, before) => [now === 'live' && before === 'reconnecting' && words.reconnected],
  );
</script>
