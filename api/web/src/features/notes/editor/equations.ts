// Writes exponents, indices and equations as plain text, in which no number changes.

/** The characters that Unicode has in a raised or lowered form, and those forms. */
const FORMS = {
  '^': ['0123456789+-−=()abcdefghijklmnoprstuvwxyz', '⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁻⁼⁽⁾ᵃᵇᶜᵈᵉᶠᵍʰⁱʲᵏˡᵐⁿᵒᵖʳˢᵗᵘᵛʷˣʸᶻ'],
  _: ['0123456789+-−=()', '₀₁₂₃₄₅₆₇₈₉₊₋₋₌₍₎'],
} as const;

export type Script = keyof typeof FORMS;

/** Adds parentheses unless the text is one number or one character. */
const grouped = (text: string): string => (/^(?:\d+|.)$/u.test(text) ? text : `(${text})`);

/** A superscript or a subscript. */
export function scripted(script: Script, text = ''): string {
  const [plain, forms] = FORMS[script];
  const shifted = Array.from(text, (character) => forms[plain.indexOf(character)]);
  return shifted.includes(undefined) ? script + grouped(text) : shifted.join('');
}

/** The character that an element of Word's equations names in its properties. */
const characterOf = (element: Element, name: string): string | undefined =>
  [...(element.firstElementChild?.getElementsByTagName(name) ?? [])][0]?.getAttribute('m:val') ?? undefined;

type Form = (parts: string[], element: Element) => string;

const withLimits: Form = ([base = '', below, above]) => base + scripted('_', below) + scripted('^', above);
const withRaised: Form = ([base = '', above]) => base + scripted('^', above);

/** How the elements of MathML and of Word combine the texts of their children. All others join them. */
const EQUATION_FORMS: Partial<Record<string, Form>> = {
  msub: withLimits,
  munder: withLimits,
  msubsup: withLimits,
  munderover: withLimits,
  msup: withRaised,
  mover: withRaised,
  mfrac: ([above = '', below = '']) => `(${grouped(above)}/${grouped(below)})`,
  msqrt: (parts) => `√(${parts.join('')})`,
  mroot: ([base = '', degree]) => `${scripted('^', degree)}√(${base})`,
  mtr: (cells) => cells.join(', '),
  mtable: (rows) => rows.join('; '),
  semantics: ([shown = '']) => shown,
  'm:sup': (parts) => scripted('^', parts.join('')),
  'm:sub': (parts) => scripted('_', parts.join('')),
  'm:f': (parts) => `(${parts.slice(-2).map(grouped).join('/')})`,
  'm:rad': (parts) => `${scripted('^', parts.at(-2))}√(${parts.at(-1) ?? ''})`,
  'm:nary': (parts, element) => (characterOf(element, 'm:chr') ?? '∫') + parts.join(''),
  'm:d': (parts, element) =>
    (characterOf(element, 'm:begchr') ?? '(') +
    parts.filter(Boolean).join(', ') +
    (characterOf(element, 'm:endchr') ?? ')'),
  'm:mr': (cells) => cells.join(', '),
  'm:m': (rows) => rows.filter(Boolean).join('; '),
};

/** An equation in one line. */
export function equationText(node: Node): string {
  if (!(node instanceof Element)) return node.textContent?.trim() ?? '';
  const form = EQUATION_FORMS[node.nodeName.toLowerCase()];
  return form?.([...node.children].map(equationText), node) ?? [...node.childNodes].map(equationText).join('');
}
