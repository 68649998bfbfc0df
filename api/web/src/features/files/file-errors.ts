// Error messages for files.
import { FileTooLarge } from '@plenary/client';

import { errorMessage } from '../../rest/errors';
import { filesText } from './en';

export function fileError(error: unknown): string {
  if (error instanceof FileTooLarge)
    return error.maxBytes === 0 ? filesText.notAccepted : filesText.tooLarge(filesText.size(error.maxBytes));
  const { code = '' } = error as { code?: string };
  return (filesText.errors as Partial<Record<string, string>>)[code] ?? errorMessage(error);
}
