// The elements of the editor. A list holds its lines directly, so lists have one level.
import { Schema } from 'prosemirror-model';

import { isAddress } from './address';

const AUTO = { dir: 'auto' };

export const schema = new Schema({
  nodes: {
    doc: { content: '(paragraph | heading | bullet | ordered)+' },
    paragraph: { content: 'text*', parseDOM: [{ tag: 'p' }], toDOM: () => ['p', AUTO, 0] },
    heading: {
      content: 'text*',
      attrs: { level: { default: 1 } },
      parseDOM: [1, 2, 3].map((level) => ({ tag: `h${String(level)}`, attrs: { level } })),
      toDOM: ({ attrs }) => [`h${String(attrs['level'])}`, AUTO, 0],
    },
    bullet: { content: 'item+', parseDOM: [{ tag: 'ul' }], toDOM: () => ['ul', AUTO, 0] },
    ordered: { content: 'item+', parseDOM: [{ tag: 'ol' }], toDOM: () => ['ol', AUTO, 0] },
    item: { content: 'text*', parseDOM: [{ tag: 'li' }], toDOM: () => ['li', 0] },
    text: {},
  },
  marks: {
    link: {
      attrs: { href: {} },
      inclusive: false,
      parseDOM: [
        {
          tag: 'a[href]',
          getAttrs: (anchor) => isAddress(anchor.getAttribute('href')) && { href: anchor.getAttribute('href') },
        },
      ],
      toDOM: ({ attrs }) => {
        const href = String(attrs['href']);
        return ['a', { href, title: href, target: '_blank', rel: 'noopener noreferrer' }, 0];
      },
    },
    bold: { parseDOM: [{ tag: 'strong' }, { tag: 'b' }], toDOM: () => ['strong', 0] },
    italic: { parseDOM: [{ tag: 'em' }, { tag: 'i' }], toDOM: () => ['em', 0] },
  },
});
