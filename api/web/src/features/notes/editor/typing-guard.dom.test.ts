import { afterEach, expect, test, vi } from 'vitest';

import { TypingGuard } from './typing-guard';

afterEach(() => vi.useRealTimers());

test('the rest of a sentence reaches no shortcut after the editor is gone, until the user pauses', () => {
  vi.useFakeTimers();
  const [guard, shortcuts] = [new TypingGuard(), [] as string[]];
  addEventListener('keydown', ({ key }) => shortcuts.push(key));
  const pressAfter = (ms: number, key: string): void => {
    vi.advanceTimersByTime(ms);
    document.body.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
  };
  guard.onkeydown(new KeyboardEvent('keydown', { key: 'a' }));
  guard.outlastEditor();
  for (const key of ['m', ' ', 'v']) pressAfter(1_500, key);
  pressAfter(2_000, 's');
  expect(shortcuts).toEqual(['s']);
});
