// Writes office documents with LibreOffice, and pictures with ffmpeg.
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { crc32, deflateSync } from 'node:zlib';

const run = promisify(execFile);

const NAMESPACES = Object.entries({ office: 'office', text: 'text', style: 'style', draw: 'drawing', svg: 'svg-compatible' })
  .map(([prefix, name]) => `xmlns:${prefix}="urn:oasis:names:tc:opendocument:xmlns:${name}:1.0"`)
  .join(' ');
const WHOLE_PAGE = 'svg:x="1cm" svg:y="1cm" svg:width="15cm" svg:height="10cm"';

/** A font that no system has. */
export const RARE_FONT = 'Plenary Script';

const paragraph = (text) => `<text:p><text:span text:style-name="rare">${text}</text:span></text:p>`;

function flatDocument(kind, body) {
  const font = `<office:font-face-decls><style:font-face style:name="${RARE_FONT}" svg:font-family="'${RARE_FONT}'"/></office:font-face-decls>`;
  const style = `<style:style style:name="rare" style:family="text"><style:text-properties style:font-name="${RARE_FONT}"/></style:style>`;
  return `<?xml version="1.0"?><office:document ${NAMESPACES} xmlns:xlink="http://www.w3.org/1999/xlink" office:version="1.3"
    office:mimetype="application/vnd.oasis.opendocument.${kind}">${font}<office:automatic-styles>${style}</office:automatic-styles>
    <office:body><office:${kind}>${body}</office:${kind}></office:body></office:document>`;
}

export const fileWith = (name, content) => ({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(content) });

/** A small PNG whose pixels would take 3.6 GB. */
export function hugePicture(name) {
  const side = 30_000;
  const word = (number) => Buffer.from(number.toString(16).padStart(8, '0'), 'hex');
  const chunk = (type, data) => {
    const body = Buffer.concat([Buffer.from(type), data]);
    return Buffer.concat([word(data.length), body, word(crc32(body))]);
  };
  const head = Buffer.concat([word(side), word(side), Buffer.from([1, 0, 0, 0, 0])]);
  const rows = deflateSync(Buffer.alloc(side * (1 + side / 8)));
  return fileWith(name, Buffer.concat([Buffer.from('89504e470d0a1a0a', 'hex'), chunk('IHDR', head), chunk('IDAT', rows), chunk('IEND', Buffer.alloc(0))]));
}

/** Makes files in a folder that is deleted after the test. */
export async function fileMaker(t) {
  const folder = await mkdtemp(join(tmpdir(), 'plenary-office-'));
  t.after(() => rm(folder, { recursive: true }));
  const read = async (name) => fileWith(name, await readFile(join(folder, name)));
  async function save(name, flatExtension, xml) {
    const [base, extension] = name.split('.');
    await writeFile(join(folder, `${base}.${flatExtension}`), xml);
    await run('soffice', [`-env:UserInstallation=file://${folder}/profile`, '--headless', '--convert-to', extension, `${base}.${flatExtension}`], { cwd: folder });
    return read(name);
  }
  const slide = (number) => `<draw:page><draw:frame ${WHOLE_PAGE}><draw:text-box>${paragraph(`Page ${number}`)}</draw:text-box></draw:frame></draw:page>`;
  return {
    /** Two slides, "Page 1" and "Page 2". */
    presentation: (name) => save(name, 'fodp', flatDocument('presentation', slide(1) + slide(2))),
    text: (name) => save(name, 'fodt', flatDocument('text', paragraph('Page 1'))),
    /** A text whose section LibreOffice can fill from a file of this machine. */
    async linkingText(name, secret) {
      const source = `<text:section-source xlink:href="file://${folder}/secret.txt" text:filter-name="Text"/>`;
      const file = await save(name, 'fodt', flatDocument('text', `${paragraph('Page 1')}<text:section text:name="linked">${source}<text:p/></text:section>`));
      await writeFile(join(folder, 'secret.txt'), secret);
      return file;
    },
    /** A text with this many tables inside each other. */
    async nestedText(name, depth) {
      await save(name, 'fodt', flatDocument('text', paragraph('Page 1')));
      await run('python3', ['-m', 'zipfile', '-e', name, 'parts'], { cwd: folder });
      const [open, close] = ['<table:table><table:table-column/><table:table-row><table:table-cell>', '</table:table-cell></table:table-row></table:table>'];
      const content = join(folder, 'parts/content.xml');
      await writeFile(content, (await readFile(content, 'utf8')).replace('</office:text>', `${open.repeat(depth)}${close.repeat(depth)}</office:text>`));
      await run('python3', ['-m', 'zipfile', '-c', `../${name}`, 'mimetype', 'content.xml', 'styles.xml', 'META-INF'], { cwd: join(folder, 'parts') });
      return read(name);
    },
    async picture(name, colour) {
      await run('ffmpeg', ['-v', 'error', '-f', 'lavfi', '-i', `color=${colour}:s=320x180,format=rgba`, '-frames:v', '1', name], { cwd: folder });
      return read(name);
    },
  };
}
