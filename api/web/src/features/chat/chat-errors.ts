// Error messages for the chat.
import { errorMessage } from '../../rest/errors';
import { chatText } from './en';

export function chatError(error: unknown): string {
  const { code = '' } = error as { code?: string };
  return (chatText.errors as Partial<Record<string, string>>)[code] ?? errorMessage(error);
}
