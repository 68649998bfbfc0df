// Programs written for earlier releases still compile against the client library's types, and run against a node.
// Add a program for each release. If an existing one fails, fix the product and not the program.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFile, mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';

import ts from '../../api/web/node_modules/typescript/lib/typescript.js';
import { folder as temporaryFolder, startNode } from '../browser/lib/process.mjs';
import { post } from '../browser/lib/rest.mjs';

const run = promisify(execFile);
const HERE = import.meta.dirname;
/** The deadline for a program, and so for every event that it waits for. */
const RUN_MS = 60_000;

const programs = (await readdir(HERE)).filter((name) => name.endsWith('.ts'));
const folder = await temporaryFolder('programs');
let node;

async function download(name, to) {
  const response = await fetch(`${node.origin}/client/${name}`);
  assert.equal(response.status, 200, name);
  await writeFile(join(to, name), response.body);
}

/** Installs the package's manifest and types. The only code is a lone copy of `plenary.js`. */
async function installLibrary() {
  const library = join(folder, 'node_modules/@plenary/client');
  await mkdir(library, { recursive: true });
  await download('package.tgz', library);
  const members = ['package/package.json', 'package/dist/types'];
  await run('tar', ['-xzf', 'package.tgz', '--strip-components=1', ...members], { cwd: library });
  await download('plenary.js', join(library, 'dist'));
}

/** Compiles the programs, and returns the errors in them and in the library's types. */
function compile() {
  const options = {
    strict: true,
    module: ts.ModuleKind.NodeNext,
    target: ts.ScriptTarget.ES2022,
    types: ['node'],
    typeRoots: [join(HERE, '../../api/web/node_modules/@types')],
  };
  const host = ts.createCompilerHost(options);
  const project = ts.createProgram({ rootNames: programs.map((name) => join(folder, name)), options, host });
  // Checking the types of Node.js and the DOM, too, would take most of the time.
  const ours = project.getSourceFiles().filter(({ fileName }) => fileName.includes(folder));
  const errors = ours.flatMap((file) => [
    ...ts.getPreEmitDiagnostics(project, file),
    ...project.emit(file).diagnostics,
  ]);
  return ts.formatDiagnostics(errors, host);
}

let compilerErrors;

before(async () => {
  node = await startNode('[media]\nlisten = "127.0.0.1:0"');
  await installLibrary();
  await symlink(join(HERE, '../browser/node_modules/socket.io-client'), join(folder, 'node_modules/socket.io-client'));
  await writeFile(join(folder, 'package.json'), '{ "type": "module" }');
  for (const name of programs) await copyFile(join(HERE, name), join(folder, name));
  compilerErrors = compile();
});

after(() => node?.stop());

test('the programs of all releases compile', () => assert.equal(compilerErrors, ''));

for (const name of programs) {
  test(`${name} runs with a lone copy of plenary.js`, async () => {
    const { token } = await post(node.origin, '/api/auth/guest', { name: 'Ada' });
    const { id } = await post(node.origin, '/api/meeting', { meeting_name: name, guests_allowed: true }, token);
    await post(node.origin, `/api/meeting/${id}/start`, {}, token);
    const program = [name.replace(/ts$/u, 'js'), `${node.origin}/m/${id}`, token];
    await run(process.execPath, program, { cwd: folder, timeout: RUN_MS });
  });
}
