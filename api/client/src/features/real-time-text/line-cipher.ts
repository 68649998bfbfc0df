// Real-time text is encrypted like a chat message, whose recipient is replaced by the line's number.
import type { RealTimeTextInfo } from '../../protocol/messages';
import type { Encryption } from '../encryption/encryption';

/** A node therefore can't pass a line off as another one, or as a message to someone. */
const contextOf = (line: number): string => `real-time text ${String(line)}`;

export function encryptLine(encryption: Encryption, line: number, text: string): Promise<string> {
  return encryption.encryptText(text, contextOf(line));
}

/** Undefined if the line is unreadable or clear. Like clear speech, a node could have made that up. */
export async function decryptLine(
  encryption: Encryption,
  { participant, line, text }: RealTimeTextInfo,
): Promise<string | undefined> {
  if (text === '') return text;
  const read = await encryption.decryptText({ message: text, participant_id: participant, to: contextOf(line) });
  return read.encryption === 'encrypted' ? read.message : undefined;
}
