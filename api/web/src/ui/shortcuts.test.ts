import { expect, it } from 'vitest';

import { isPressed } from './shortcuts';

const press = (key: string, more = {}): Parameters<typeof isPressed>[1] => ({
  key,
  code: '',
  ctrlKey: false,
  metaKey: false,
  altKey: false,
  shiftKey: false,
  ...more,
});

it('recognises letters in any case and on any keyboard', () => {
  expect(isPressed('M', press('m'))).toBe(true);
  expect(isPressed('M', press('M', { shiftKey: true }))).toBe(true);
  expect(isPressed('M', press('ь', { code: 'KeyM' }))).toBe(true);
  for (const mark of '?؟？') expect(isPressed('?', press(mark, { code: 'Slash', shiftKey: true }))).toBe(true);
  expect(isPressed('Space', press(' '))).toBe(true);
  expect(isPressed('M', press('n', { code: 'KeyM' }))).toBe(false);
});

it('distinguishes shortcuts with a modifier, which are those of the browser otherwise', () => {
  expect(isPressed('Ctrl+D', press('d', { ctrlKey: true }))).toBe(true);
  expect(isPressed('Ctrl+D', press('d', { metaKey: true }))).toBe(true);
  expect(isPressed('Ctrl+D', press('d'))).toBe(false);
  expect(isPressed('C', press('c', { ctrlKey: true }))).toBe(false);
  expect(isPressed('C', press('c', { altKey: true }))).toBe(false);
  expect(isPressed('F6', press('F6'))).toBe(true);
  expect(isPressed('F6', press('F6', { shiftKey: true }))).toBe(false);
  expect(isPressed('Shift+F6', press('F6', { shiftKey: true }))).toBe(true);
});

it('recognises a chord with a digit on any layout, but not with AltGr or ⌘', () => {
  const chord = { code: 'Digit1', ctrlKey: true, shiftKey: true };
  for (const key of '!1+') expect(isPressed('Ctrl+Shift+1', press(key, chord))).toBe(true);
  for (const other of [{ altKey: true }, { metaKey: true }, { shiftKey: false }, { code: 'Digit2' }])
    expect(isPressed('Ctrl+Shift+1', press('!', { ...chord, ...other }))).toBe(false);
});
