import { expect, it, vi } from 'vitest';

import { kindOf, openFiles } from './open-files';
import { checkPages, checkSize, refusalOf } from './refusal';

it('recognises a file by its content, and a PDF also after other bytes', async () => {
  const starts = [`${' '.repeat(900)}%PDF-1.7`, 'PK\u0003\u0004%PDF-', 'RIFF1234WEBP', 'RIFF1234WAVE'];
  const kinds = await Promise.all(starts.map((start) => kindOf(new File([start], 'renamed.pdf'))));
  expect(kinds).toEqual(['pdf', 'office', 'picture', undefined]);
});

it('uploads no office document to a server that could not convert it', async () => {
  const convert = vi.fn();
  const open = (limit?: number): Promise<unknown> =>
    openFiles([new File(['PK\u0003\u0004'], 'a.pptx')], { conversionLimit: async () => limit, convert }, vi.fn());
  await expect(open()).rejects.toThrow("doesn't convert office documents. Choose File › Export › PDF");
  await expect(open(3)).rejects.toThrow('larger than');
  expect(convert).not.toHaveBeenCalled();
});

it('states the limit that a file exceeds', () => {
  const sized = (size: number): Blob => Object.defineProperty(new Blob(['%PDF-1.7']), 'size', { value: size });
  expect(() => checkSize(sized(100_000_000))).not.toThrow();
  expect(() => checkSize(sized(100_000_001))).toThrow('larger than 100 MB');
  expect(() => checkPages(200)).not.toThrow();
  expect(() => checkPages(201)).toThrow('This file has 201 pages, and the limit is 200.');
  expect(() => checkPages(0)).toThrow("can't be read");
});

it.each([
  ['PasswordException', 'needs a password'],
  ['InvalidPDFException', "can't be read"],
  ['TypeError', "This browser can't"],
])('explains %s', (name, words) => {
  expect(refusalOf(Object.assign(new Error('failed'), { name })).message).toContain(words);
});
