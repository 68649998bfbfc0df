// Compares a translation with the English texts, for `translations.test.ts`. It calls each function with sample values,
// which it derives from the types of the English parameters.
import ts from 'typescript';

import type { PluralForms } from '../text/format';
import { directionOf } from '../text/locale';

/** Two values that a text must tell apart, and values that may select another wording. */
interface Samples {
  pairs: [unknown, unknown][];
  others: unknown[];
}

/** A parameter, or a field of one. */
interface Slot extends Samples {
  name: string;
  index: number;
  field?: string;
}

type TextFunction = (...values: unknown[]) => unknown;

/** These numbers have the same plural category in most languages, and no language leaves them out of a sentence. */
const NUMBERS: [number, number] = [37, 58];
/** These select the singular, the dual and the like. */
const SMALL_NUMBERS = [0, 1, 2, 3];
/** What a text contains if it uses a value in the wrong way. */
const ACCIDENT = /undefined|null|NaN|\[object/u;
/** These texts are stored, or are pasted into other programs, so they must not contain isolation marks. */
const NOT_ISOLATED =
  /\.(?:landing\.meetingName|chat\.fileName|shortcuts\.key|captions\.languageName|invitation\.(?:join|code|password))$/u;
/** The parameter of these texts is never empty: `Intl` rejects that as a language tag. */
const TAKES_LANGUAGE_TAG = /\.captions\.languageName$/u;

/** The sample string of a slot. It is a valid language tag, since a text may expect one. */
const markerOf = (place: number): string => `qz${String.fromCharCode(97 + place)}`;

const pathOf = (file: string): string =>
  decodeURIComponent(new URL(file, new URL('../text/', import.meta.url)).pathname);

/** The place of an exported object in a language's file, such as `call.polls` for `pollsText`. */
export function placeOf(file: string, name: string): string {
  if (/\/en-(?:live|editor)\.ts$/u.test(file)) return `live.${name.replace(/Text$/u, '')}`;
  const part = /\/en-(?:portal|audit)\.ts$/u.test(file) ? 'portal' : 'call';
  if (name === 'en' || name === 'enPortal') return part;
  return file.endsWith('/en-audit.ts') ? `${part}.audit.${name}` : `${part}.${name.replace(/Text$/u, '')}`;
}

export class TranslationCheck {
  readonly #checker: ts.TypeChecker;
  readonly #types = new Map<string, ts.Type>();
  #problems = new Set<string>();
  #language = 'en';
  #categories: string[] = [];
  #path = '';

  /** `files` has the English texts. Their paths are relative to `src/text`. */
  constructor(files: string[]) {
    const program = ts.createProgram(files.map(pathOf), {
      strict: true,
      noEmit: true,
      lib: ['lib.es2022.d.ts'],
      types: [],
      module: ts.ModuleKind.Preserve,
      paths: { '@plenary/client': [pathOf('../../../client/src/index.ts')] },
    });
    this.#checker = program.getTypeChecker();
    for (const file of files) {
      const source = program.getSourceFile(pathOf(file));
      const module = source && this.#checker.getSymbolAtLocation(source);
      if (module === undefined) throw new Error(`${file} is not a module`);
      for (const texts of this.#checker.getExportsOfModule(module))
        this.#types.set(placeOf(file, texts.name), this.#checker.getTypeOfSymbol(texts));
    }
  }

  /** The problems of one part of a language's file. */
  problemsOf(language: string, part: string, english: unknown, translated: unknown): string[] {
    [this.#language, this.#categories, this.#problems] = [language, categoriesOf(language), new Set()];
    this.#compare(part, english, translated, this.#types.get(part));
    return [...this.#problems];
  }

  /** Call this with the forms of every plural that a text uses. */
  checkPlural(forms: PluralForms): void {
    const missing = this.#categories.filter((category) => !(category in forms));
    if (missing.length > 0) this.#report(`a plural lacks the forms ${missing.join(', ')}`);
  }

  #report(problem: string): void {
    this.#problems.add(`${this.#path}: ${problem}`);
  }

  #compare(path: string, english: unknown, translated: unknown, type: ts.Type | undefined): void {
    this.#path = path;
    if (translated === undefined) this.#report('missing');
    else if (english === undefined) this.#report('not in English');
    else if (typeof english !== typeof translated) this.#report(`must be of type ${typeof english}`);
    else if (typeof english === 'string') this.#compareStrings(english, translated as string);
    else if (typeof english === 'function')
      this.#compareFunctions(english as TextFunction, translated as TextFunction, this.#slotsOf(type));
    else {
      const [ours, theirs] = [english, translated] as [Record<string, unknown>, Record<string, unknown>];
      for (const key of Object.keys({ ...ours, ...theirs })) {
        const property = type?.getProperty(key);
        const inner = property === undefined ? type?.getStringIndexType() : this.#checker.getTypeOfSymbol(property);
        const place = `${path}.${key}`;
        this.#compare(place, ours[key], theirs[key], inner?.getNonNullableType() ?? this.#types.get(place));
      }
    }
  }

  /** Only the emails have placeholders in strings. */
  #compareStrings(english: string, translated: string): void {
    const placeholders = (text: string): string => [...new Set(text.match(/\{\w+\}/gu))].sort().join(' ');
    if (placeholders(english) !== placeholders(translated))
      this.#report(`must have exactly these placeholders: ${placeholders(english) || 'none'}`);
    if (english !== '' && translated.trim() === '') this.#report('empty');
  }

  #compareFunctions(english: TextFunction, translated: TextFunction, slots: Slot[]): void {
    const call = (text: TextFunction, values: unknown[]): string => String(text(...argumentsOf(slots, values)));
    const isRightToLeft = directionOf(this.#language) === 'rtl';
    try {
      for (const values of combinationsOf(slots)) {
        const [ours, theirs] = [call(english, values), call(translated, values)];
        const accident = ACCIDENT.exec(theirs)?.[0];
        if (accident !== undefined && !ours.includes(accident)) this.#report(`shows "${accident}"`);
        if (isRightToLeft) this.#checkIsolation(theirs, slots);
        slots.forEach(({ name, pairs }, place) => {
          const differs = (text: TextFunction, pair: unknown[]): boolean =>
            new Set(pair.map((value) => call(text, replaced(values, place, value)))).size > 1;
          // Each pair is tried once for each combination of the other values.
          const pair = pairs.find(([first]) => first === values[place]);
          if (pair !== undefined && differs(english, pair) && !differs(translated, pair))
            this.#report(`drops the parameter "${name}"`);
          const marker = markerOf(place);
          const hasOwnWording = (text: TextFunction): boolean =>
            plain(call(text, replaced(values, place, marker)).replaceAll(marker, '')) !== plain(call(text, values));
          if (values[place] === '' && hasOwnWording(english) && !hasOwnWording(translated))
            this.#report(`needs another wording when "${name}" is empty`);
        });
      }
    } catch (error) {
      this.#report(`throws ${String(error)}`);
    }
  }

  #checkIsolation(text: string, slots: Slot[]): void {
    if (NOT_ISOLATED.test(this.#path)) {
      if (plain(text) !== text) this.#report('must not use isolate()');
      return;
    }
    const outside = text.replaceAll(/\u2068[^\u2069]*\u2069/gu, '');
    slots.forEach(({ name }, place) => {
      // A value that is the whole text has no sentence around it.
      if (text !== markerOf(place) && outside.includes(markerOf(place))) this.#report(`needs isolate(${name})`);
    });
  }

  #slotsOf(type: ts.Type | undefined): Slot[] {
    const checker = this.#checker;
    const slots = (type?.getCallSignatures()[0]?.parameters ?? []).flatMap((parameter, index) => {
      const own = checker.getTypeOfSymbol(parameter);
      const isRecord = own.flags & ts.TypeFlags.Object && !checker.isArrayLikeType(own) && own.symbol.name !== 'Date';
      if (!isRecord) return [{ name: parameter.name, index, type: own }];
      return own
        .getProperties()
        .map((field) => ({ name: field.name, index, field: field.name, type: checker.getTypeOfSymbol(field) }));
    });
    return slots.map(({ type, ...slot }, place) => ({ ...slot, ...this.#samplesOf(type, markerOf(place)) }));
  }

  #samplesOf(type: ts.Type, marker: string): Samples {
    const checker = this.#checker;
    const samples: Samples = { pairs: [], others: [] };
    const choices: unknown[] = [];
    for (const one of type.isUnion() ? type.types : [type]) {
      if (one.isLiteral()) choices.push(one.value);
      else if (one.flags & ts.TypeFlags.BooleanLiteral) choices.push(checker.typeToString(one) === 'true');
      else if (one.flags & ts.TypeFlags.Null) samples.others.push(null);
      else if (one.flags & ts.TypeFlags.Undefined) samples.others.push(undefined);
      else if (one.flags & ts.TypeFlags.String) {
        samples.pairs.push([marker, 'qxx']);
        if (!TAKES_LANGUAGE_TAG.test(this.#path)) samples.others.push('');
      } else if (one.flags & ts.TypeFlags.Number) {
        samples.pairs.push(NUMBERS);
        samples.others.push(...SMALL_NUMBERS);
      } else if (one.symbol?.name === 'Date') samples.pairs.push([new Date(1e12), new Date(2e12)]);
      else {
        const item = one.getNumberIndexType();
        if (item === undefined) throw new Error(`${this.#path}: there are no samples of ${checker.typeToString(one)}`);
        const [first, second] = this.#samplesOf(item, marker).pairs[0] ?? [];
        samples.pairs.push([[first], [second]]);
        samples.others.push([first, second], [first, second, first, second]);
      }
    }
    // Each choice is compared with the next one.
    samples.pairs.push(...choices.slice(1).map((choice, place): [unknown, unknown] => [choices[place], choice]));
    samples.others.push(...choices.slice(-1));
    return samples;
  }
}

/** The plural categories of whole numbers. Those that only millions have, as in French, are optional. */
function categoriesOf(language: string): string[] {
  const rules = new Intl.PluralRules(language);
  return [...new Set(Array.from({ length: 102 }, (_, count) => rules.select(count)))];
}

function combinationsOf(slots: Slot[]): unknown[][] {
  const extend = (known: unknown[][], { pairs, others }: Slot): unknown[][] =>
    known.flatMap((values) => [...pairs.map(([first]) => first), ...others].map((value) => [...values, value]));
  return slots.reduce(extend, [[]]);
}

function argumentsOf(slots: Slot[], values: unknown[]): unknown[] {
  const all: unknown[] = [];
  slots.forEach(({ index, field }, place) => {
    all[index] = field === undefined ? values[place] : { ...(all[index] as object), [field]: values[place] };
  });
  return all;
}

const replaced = (values: unknown[], place: number, value: unknown): unknown[] =>
  values.map((one, index) => (index === place ? value : one));

const plain = (text: string): string => text.replaceAll(/[\u2068\u2069]/gu, '');
