// The editor's commands and its binding, without a view. Only the tests of HTML need a DOM.
import { selectAll, toggleMark } from 'prosemirror-commands';
import { type Command, EditorState, TextSelection } from 'prosemirror-state';
import { describe, expect, it } from 'vitest';
import * as Y from 'yjs';

import { seededRandom } from '../../../../../client/src/testing/random';
import { parseAddress } from './address';
import { Binding, readNotes } from './binding';
import { backspace, deleteForward, enter, setLink, toggleKind } from './commands';
import { docOf, type Kind, linesOf, offsetAt, positionAt } from './lines';
import { MAX_PASTE, paste } from './paste';
import { schema } from './schema';

const KINDS: Kind[] = ['paragraph', 'heading1', 'heading2', 'heading3', 'bullet', 'ordered'];

class Author {
  readonly doc = new Y.Doc();
  readonly text = this.doc.getText('notes');
  readonly updates: Uint8Array[] = [];
  state = EditorState.create({ doc: readNotes(this.doc) });
  readonly binding = new Binding(this.doc, {
    state: () => this.state,
    update: (state) => (this.state = state),
    selection: () => this.state.selection,
    isComposing: () => false,
  });

  constructor(id: number) {
    this.doc.clientID = id;
    this.doc.on('update', (update, origin) => origin !== 'remote' && this.updates.push(update));
  }

  select(anchor: number, head = anchor): this {
    const { doc, tr } = this.state;
    this.binding.dispatch(tr.setSelection(TextSelection.create(doc, positionAt(doc, anchor), positionAt(doc, head))));
    return this;
  }

  run(command: Command): this {
    command(this.state, (tr) => {
      tr.doc.check();
      this.binding.dispatch(tr);
      // The editor shows what the command made, except for a last empty line.
      const made = linesOf(tr.doc);
      expect(docOf(linesOf(this.state.doc).slice(0, made.length)).toJSON()).toEqual(docOf(made).toJSON());
    });
    return this;
  }

  type(text: string): this {
    return this.run((state, dispatch) => (dispatch?.(state.tr.insertText(text)), true));
  }

  paste(text: string, html = ''): this {
    return this.run(({ tr }, dispatch) => paste(tr, { text, html }) && (dispatch?.(tr), true));
  }

  receive(other: Author): this {
    Y.applyUpdate(this.doc, Y.encodeStateAsUpdate(other.doc, Y.encodeStateVector(this.doc)), 'remote');
    return this;
  }

  get caret(): number {
    return offsetAt(this.state.doc, this.state.selection.head);
  }

  get lines(): string[] {
    return linesOf(this.state.doc).map(({ kind, node }) => `${kind} ${node.children.join(' ')}`.trim());
  }

  /** The characters that have the Yjs client id of `author`. */
  writtenBy(author: Author): string {
    const isOwn = (index: number): boolean =>
      Y.createRelativePositionFromTypeIndex(this.text, index).item?.client === author.doc.clientID;
    return this.text
      .toJSON()
      .split('')
      .filter((_, index) => isOwn(index))
      .join('');
  }
}

function adaAndBob(text: string): [Author, Author] {
  const ada = new Author(1).paste(text);
  return [ada, new Author(2).receive(ada)];
}

describe('authors', () => {
  it('stay when someone else splits, joins and formats their lines', () => {
    const [ada, bob] = adaAndBob('first line');
    bob.select(5).run(enter).run(toggleKind('bullet')).select(0).run(toggleKind('heading2'));
    expect(bob.text.toDelta()).toEqual([
      { insert: 'first' },
      { insert: '\n', attributes: { header: 2 } },
      { insert: ' line' },
      { insert: '\n', attributes: { list: 'bullet' } },
    ]);
    bob
      .select(5)
      .run(deleteForward)
      .select(2, 8)
      .run(toggleMark(schema.marks.bold))
      .run(setLink('https://example.org'));
    expect([bob.writtenBy(ada), bob.writtenBy(bob)]).toEqual(['first line', '\n']);
  });

  it('stay when the last line joins a heading', () => {
    const [ada, bob] = adaAndBob('title\ntext');
    bob.select(0).run(toggleKind('heading1')).select(6).run(backspace);
    expect(bob.lines).toEqual(['heading1 "titletext"', 'paragraph']);
    expect(bob.writtenBy(ada)).toBe('titletext');
  });

  it('stay between the two places of a dragged word', () => {
    const [ada, bob] = adaAndBob('one two three');
    bob.binding.dispatch(bob.state.tr.delete(1, 5).insertText(' one', 10));
    expect(bob.writtenBy(ada)).toBe('two three');
  });

  it('are told apart among equal characters', () => {
    const [ada, bob] = adaAndBob('aaa');
    ada.receive(bob.select(1).type('a')).select(0, 1).run(backspace).select(1, 3).run(backspace);
    expect([ada.writtenBy(ada), ada.writtenBy(bob)]).toEqual(['', 'a']);
  });
});

it('replaces an emoji as a whole', () => {
  expect(new Author(1).type('😀').select(0, 2).type('😁').text.toJSON()).toBe('😁');
});

it("keeps the caret, a pending style and unchanged lines during other people's edits", () => {
  const [ada, bob] = adaAndBob('one\ntwo\nthree');
  const line = linesOf(ada.select(6).run(toggleMark(schema.marks.bold)).state.doc)[1]?.node;
  ada.receive(bob.select(13).type('!').select(0).type('zero').run(enter).run(toggleKind('bullet')));
  expect(ada.caret).toBe(11);
  expect(linesOf(ada.state.doc)[2]?.node).toBe(line);
  expect(ada.type('x').lines[2]).toBe('paragraph "tw" bold("x") "o"');
});

it('undoes only own edits', () => {
  const [ada, bob] = adaAndBob('mine');
  ada.receive(bob.select(4).type(' yours')).binding.travel('undo');
  expect(ada.text.toJSON()).toBe(' yours');
  ada.binding.travel('redo');
  expect([ada.text.toJSON(), ada.caret]).toEqual(['mine yours', 4]);
});

it.each([
  ['long lines', `${'語😀'.repeat(30_000)}\n`.repeat(2)],
  ['many lines', 'www.example.org and more\n'.repeat(3000)],
])('sends %s in small updates, and undoes each edit as one', (_, text) => {
  const ada = new Author(1).paste(text).run(selectAll).run(toggleKind('ordered')).run(selectAll).run(backspace);
  ada.binding.travel('undo');
  expect(ada.text.toJSON()).toBe(`${text}\n`);
  for (const direction of ['undo', 'undo', 'redo'] as const) ada.binding.travel(direction);
  expect(ada.text.toJSON()).toBe(text);
  expect(Math.max(...ada.updates.map(({ length }) => length))).toBeLessThan(128 * 1024);
});

describe('pasting', () => {
  const pasted = (html: string): string[] => new Author(1).paste('text', html).lines;

  it('is refused beyond the limit', () => {
    expect(paste(new Author(1).state.tr, { text: 'a'.repeat(MAX_PASTE + 1), html: '' })).toBe(false);
  });

  it('makes links of addresses', () => {
    expect(new Author(1).paste('See (www.example.org/a).').text.toDelta()).toEqual([
      { insert: 'See (' },
      { insert: 'www.example.org/a', attributes: { link: 'https://www.example.org/a' } },
      { insert: ').' },
    ]);
  });

  it('keeps the text and structure of a web page', () => {
    const html = `<style>p {}</style><h5>Plan</h5>
      <ol><li>one <ul><li><a href="https://example.org">inner</a></li></ul> rest</li></ol>
      <table><tr><td>a</td><td>b</td></tr></table><p>c<br><a href="javascript:go()">d</a></p><pre>e\n f</pre>`;
    expect(pasted(html)).toEqual([
      'heading3 "Plan"',
      'ordered "one"',
      'bullet link("inner")',
      'paragraph "rest"',
      ...['a\\tb', 'c', 'd', 'e', ' f'].map((text) => `paragraph "${text}"`),
    ]);
  });

  it('reads the lists of Google Docs and Word', () => {
    const docs = '<b style="font-weight:normal"><ul><li><p>a <span style="font-weight:700">b</span></p></li></ul></b>';
    expect(pasted(docs)).toEqual(['bullet "a " bold("b")', 'paragraph']);
    const item = (marker: string): string =>
      `<p style='mso-list:l0 level1 lfo1'><span><span style='mso-list:Ignore'>${marker}&nbsp;</span></span>c</p>`;
    expect(pasted(item('·') + item('1.'))).toEqual(['bullet "c"', 'ordered "c"', 'paragraph']);
  });

  /** The lines as the user sees them. */
  function seen({ state }: Author): string[] {
    let number = 0;
    return linesOf(state.doc)
      .map(({ kind, node }) => {
        number = kind === 'ordered' ? number + 1 : 0;
        return (kind === 'ordered' ? `${String(number)}. ` : kind === 'bullet' ? '• ' : '') + node.textContent;
      })
      .filter(Boolean);
  }
  const wordItem = (marker: string, text: string, tag = 'p'): string =>
    `<${tag} style='mso-list:l0 level1 lfo1'><span style='mso-list:Ignore'>${marker}&nbsp;</span>${text}</${tag}>`;
  const wordEquation = (markup: string): string =>
    `<p>So <!--[if gte msEquation 12]><m:oMath>${markup}</m:oMath><![endif]--><img src="file:///clip.png"></p>`;

  it.each([
    ['10<sup>3</sup> m, 2<sup>10 </sup>B, 10<sup>−6</sup>', ['10³ m, 2¹⁰ B, 10⁻⁶']],
    ['10<span style="vertical-align:super">3</span>, 101<sub>2</sub>', ['10³, 101₂']],
    ['4<sup>1/2</sup>, a<sub>n</sub>, 2<sup>1.5</sup>', ['4^(1/2), a_n, 2^(1.5)']],
    ['in 1990<sup>[2]</sup>, Acme<sup>®</sup>', ['in 1990[2], Acme®']],
    ['on <s>12</s> 19 May', ['on ~~12~~ 19 May']],
    ['<span class="msoDel"><del>40</del></span><ins>50</ins>', ['~~40~~50']],
    ['<span style="text-decoration:line-through">4 </span>5', ['~~4~~ 5']],
    ['<ol start="4"><li>a</li><li>b</li></ol>', ['4. a', '5. b']],
    ['<ol reversed><li>a</li><li>b</li></ol>', ['2. a', '1. b']],
    ['<ol><li>a</li><li value="7">b</li><li>c</li></ol>', ['1. a', '7. b', '8. c']],
    ['<ol><li>a<ul><li>b</li></ul></li><li>c</li></ol>', ['1. a', '• b', '2. c']],
    ['<ol><li>a<ol type="a"><li>b</li></ol></li><li>c</li></ol>', ['1. a', 'a. b', '2. c']],
    ['<ol><li>a<br>b</li><li><p>c</p><p>d</p></li></ol>', ['1. a', 'b', '2. c', 'd']],
    ['<ol><li>a</li><li></li><li>c</li></ol>', ['1. a', '3. c']],
    ['<ol><li>a</li></ol><ol><li>b</li></ol>', ['1. a', '1. b']],
    ['<ol start="14"><li style="list-style-type:upper-roman">a</li></ol>', ['XIV. a']],
    [
      ['1.', '2.', 'a.', 'b.', '3.'].map((one) => wordItem(one, 'x')).join(''),
      ['1. x', '2. x', 'a. x', 'b. x', '3. x'],
    ],
    [wordItem('2.1', 'Title', 'h2'), ['2.1 Title']],
    ['<table><tr><td>Hall 3</td> <td></td> <td> 700</td></tr></table>', ['Hall 3\t\t700']],
    [
      '<table><tr><td><p>a</p><p>1</p></td><td><p>2</p></td></tr><tr><td colspan="2"></td><td>3</td></tr></table>',
      ['a 1\t2', '\t\t3'],
    ],
    ['<table><tr><td><p>1</p><p>2</p></td></tr></table>', ['1', '2']],
    ['<math><msup><mn>10</mn><mn>3</mn></msup><mo>+</mo><mfrac><mn>1</mn><mn>2</mn></mfrac></math>', ['10³+(1/2)']],
    [
      wordEquation(
        '<m:r>y=</m:r><m:sSup><m:sSupPr></m:sSupPr><m:e><m:r>7</m:r></m:e><m:sup><m:r>2</m:r></m:sup></m:sSup>',
      ),
      ['So y=7²'],
    ],
  ])('changes no number of %s', (html, lines) => {
    expect(seen(new Author(1).paste('text', html))).toEqual(lines);
  });

  it('keeps the numbers of a list in the middle of a line', () => {
    const author = new Author(1).paste('Plan: done').select(5).paste('text', '<ol><li>a</li><li>b</li></ol>');
    expect(author.lines).toEqual(['paragraph "Plan:"', 'ordered "a"', 'ordered "b"', 'paragraph " done"']);
  });
});

it('accepts only addresses that a node accepts', () => {
  const inputs = [
    'example.org:8080/a',
    'ada@example.org',
    'HTTP://a',
    'javascript:a.b()',
    'a b.org',
    'a.b/'.padEnd(2000, 'c'),
  ];
  const addresses = ['https://example.org:8080/a', 'mailto:ada@example.org', 'http://a'];
  expect(inputs.flatMap((input) => parseAddress(input) ?? [])).toEqual(addresses);
});

it.each([1, 2, 3, 4, 5, 6, 7, 8])('converges after random concurrent edits, with seed %i', (seed) => {
  const random = seededRandom(seed);
  const pick = <Item>(items: readonly Item[]): Item => items[random(items.length)] as Item;
  const authors = [1, 2, 3, 4].map((id) => new Author(id));
  const edits: ((author: Author) => unknown)[] = [
    (author) => author.type(pick(['a', 'ab ', '😀', '😁', 'long words'])),
    (author) => author.paste(pick(['x\ny', 'https://example.org', '\n'])),
    (author) => author.paste('text', '<h2>h</h2><ul><li>i</li><li><b>j</b></li></ul>'),
    (author) => author.run(enter),
    (author) => author.run(pick([backspace, deleteForward])),
    (author) => author.run(toggleKind(pick(KINDS))),
    (author) => author.run(toggleMark(pick([schema.marks.bold, schema.marks.italic]))),
    (author) => author.run(setLink(pick(['https://a.example', 'mailto:b@example.org', undefined]))),
    (author) => author.binding.travel(pick(['undo', 'redo'] as const)),
    (author) => author.receive(pick(authors)),
    (author) => author.receive(pick(authors)),
  ];
  for (let step = 0; step < 400; step++) {
    const author = pick(authors);
    const characters = Array.from(author.text.toJSON());
    const from = random(characters.length + 1);
    const offset = (count: number): number => characters.slice(0, count).join('').length;
    if (random(2) === 0) author.select(offset(from), offset(from + random(2) * random(12)));
    pick(edits)(author);
    expect(author.state.doc.toJSON()).toEqual(readNotes(author.doc).toJSON());
    expect(author.text.toJSON()).not.toMatch(/[\p{Cs}\ufffd]/u);
  }
  // Yjs removes redundant formats when it receives edits, which takes further rounds.
  for (let round = 0; round < 3; round++) for (const one of authors) for (const other of authors) one.receive(other);
  for (const author of authors) expect(author.state.doc.toJSON()).toEqual(readNotes(pick(authors).doc).toJSON());
});
