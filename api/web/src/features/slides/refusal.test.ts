import { expect, it } from 'vitest';

import { checkFile, checkPages, refusalOf } from './refusal';

it('recognises a PDF by its header, which may follow other bytes', async () => {
  await expect(checkFile(new Blob([' '.repeat(900), '%PDF-1.7']))).resolves.toBeUndefined();
  await expect(checkFile(new File(['PK\u0003\u0004'], 'renamed.pdf'))).rejects.toThrow('Only PDF files');
});

it('states the limit that a file exceeds', async () => {
  const sized = (size: number): Blob => Object.defineProperty(new Blob(['%PDF-1.7']), 'size', { value: size });
  await expect(checkFile(sized(100_000_000))).resolves.toBeUndefined();
  await expect(checkFile(sized(100_000_001))).rejects.toThrow('larger than 100 MB');
  expect(() => checkPages(200)).not.toThrow();
  expect(() => checkPages(201)).toThrow('This PDF has 201 pages, and the limit is 200.');
  expect(() => checkPages(0)).toThrow("can't be read");
});

it.each([
  ['PasswordException', 'needs a password'],
  ['InvalidPDFException', "can't be read"],
  ['TypeError', "This browser can't"],
])('explains %s', (name, words) => {
  expect(refusalOf(Object.assign(new Error('failed'), { name })).message).toContain(words);
});
