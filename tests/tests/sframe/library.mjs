// Encrypts and decrypts frames with the client library's own code, for `sframe.rs`. It reads the cases as JSON from stdin,
// and writes the results to stdout.
import { createRequire } from 'node:module';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

const api = new URL('../../../api/', import.meta.url);
const { runnerImport } = await import(createRequire(new URL('web/', api)).resolve('vite'));
const load = async (name) => (await runnerImport(fileURLToPath(new URL(`client/src/features/encryption/${name}.ts`, api)))).module;
const [{ Encryptor }, { Decryptor }, { Keyring }, { SFrameKey }] = await Promise.all(['encryptor', 'decryptor', 'keyring', 'sframe'].map(load));

const results = [];
for (const { kind, id, counter, clear, ...arrays } of await json(process.stdin)) {
  const [baseKey, frame, theirs] = [arrays.base_key, arrays.frame, arrays.encrypted].map((bytes) => Uint8Array.from(bytes));

  const encryptor = new Encryptor();
  encryptor.prepare(id, baseKey, 0);
  const encrypted = await encryptor.encrypt(kind, frame, 0);
  // An encryptor starts with the counter 0, so other counters are passed to the cipher directly.
  const counted = await (await SFrameKey.derive(id, baseKey)).encrypt(counter, frame.subarray(0, clear), frame.subarray(clear));

  const keyring = new Keyring();
  keyring.add(id, baseKey, 0);
  let decrypted = [];
  const events = { forward: (_, plaintext) => (decrypted = plaintext), requestKeyFrame: () => undefined };
  await new Decryptor(kind, keyring, events).receive(undefined, theirs, undefined, 0);

  results.push({ encrypted: [...encrypted], counted: [...counted], decrypted: [...decrypted] });
}
process.stdout.write(JSON.stringify(results));
