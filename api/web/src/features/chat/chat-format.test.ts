import { expect, it } from 'vitest';

import { plainText, styledSegmentsOf } from './chat-format';

/** The segments of a text, each with its styles in brackets. */
const shown = (text: string, names: string[] = []): string =>
  styledSegmentsOf(text, names)
    .map(({ text: words, isBold, isItalic, code, href, isMention }) => {
      const styles = [isBold && 'b', isItalic && 'i', code, href && 'link', isMention && 'mention'].filter(Boolean);
      return styles.length === 0 ? words : `[${styles.join('+')}:${words}]`;
    })
    .join('');

it.each([
  ['**Ship** it *today*, _please_!', '[b:Ship] it [i:today], [i:please]!'],
  ['***all*** and **bold with _italic_ inside**', '[b+i:all] and [b:bold with ][b+i:italic][b: inside]'],
  ['run `rm *.o *_*` now', 'run [inline:rm *.o *_*] now'],
  ['see:\n```\nlet a = `*b*`;\n\nwww.example.org\n```\nok', 'see:[block:let a = `*b*`;\n\nwww.example.org]ok'],
  ['**read https://example.org/a_b_c**', '[b:read ][b+link:https://example.org/a_b_c]'],
  ['これは**重要**です', 'これは[b:重要]です'],
  ['هذا **مهم**، شكرا', 'هذا [b:مهم]، شكرا'],
  ['(*aside*) and *(aside)*', '([i:aside]) and [i:(aside)]'],
  ['はい、*重要*。', 'はい、[i:重要]。'],
  ['`<b>`', '[inline:<b>]'],
])('formats %j', (text, expected) => {
  expect(shown(text)).toBe(expected);
});

it.each([
  '2 * 3 * 4 and 2*3*4 and 2**8 or 2**9',
  'snake_case_name, __init__ and _private',
  'src/**/*.ts and *.txt,*.md, /* note */',
  'count(*) and count(*)',
  '(a+b)*(c+d)*(e+f) and (a+b)**(c+d)**(e+f)',
  '*p = count(*) and *q*(a+b)',
  '长*宽*高',
  '会議_資料_最終.pdf',
  '* one\n* two',
  '*not\nclosed*',
  '¯\\_(ツ)_/¯ -_- *_* ^_^',
  'it`s Ada`s turn',
  'f*** and **** and ``',
  'Lehrer*innen und Schüler*innen',
  'constructor <script>alert(1)</script>',
])('leaves %j as it was typed', (text) => {
  expect(shown(text)).toBe(text);
});

it('keeps the marks in links and in the names of mentioned people', () => {
  expect(shown('https://example.org/_a_/b @_ada_ _hi_', ['_ada_'])).toBe(
    '[link:https://example.org/_a_/b] [mention:@_ada_] [i:hi]',
  );
});

it('removes the marks for notices and screen readers', () => {
  expect(plainText('**Run**\n```\nmake\n```\n_now_')).toBe('Run make now');
});

it('handles the longest message full of unpaired marks', () => {
  for (const text of ['*a '.repeat(1333), '```' + 'a`'.repeat(1998), '_'.repeat(4000)])
    expect(plainText(text).replaceAll('`', '')).toBe(text.trim().replaceAll('`', ''));
});
