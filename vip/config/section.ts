import { nearestName } from '../../lib/nearest-name.ts';
import { Diagnostics, type SourceLocation } from './diagnostics.ts';
import { blockKey, homeOf, omissionOf, wordsOf } from './keywords.ts';
import { repairStatements } from './repair-statements.ts';
import { type Statement, statementText, toStatement } from './statement.ts';
import { type NumberRange, readInteger, readMillis } from './values/read-number.ts';

const TRUE: ReadonlySet<string> = new Set(['on', 'true', 'yes', '1']);
const FALSE: ReadonlySet<string> = new Set(['off', 'false', 'no', '0']);

/** A block of words with values. Reports the words that it cannot contain. */
export class Section {
  readonly place: SourceLocation;
  /** Words after the one that begins the block, such as the name of an instance. */
  readonly values: readonly string[];
  readonly diagnostics: Diagnostics;
  /** The line that begins the block. */
  readonly title: string;
  readonly #key: string;
  readonly #statements: readonly Statement[];

  constructor(
    owner: Omit<Statement, 'block'> & { readonly block: readonly Statement[] | null },
    diagnostics: Diagnostics,
    isTopLevel = false,
  ) {
    this.place = owner.place;
    this.values = owner.values;
    this.diagnostics = diagnostics;
    this.#key = blockKey(owner.word, isTopLevel);
    this.title = statementText(owner);
    this.#statements = repairStatements(owner.block ?? [], this.#key, diagnostics);
    for (const statement of this.#statements) this.#reportUnknown(statement);
  }

  /** Places of the words. The last one counts if a word is repeated. */
  get places(): ReadonlyMap<string, SourceLocation> {
    return new Map(this.#statements.map(({ word, place }) => [word, place]));
  }

  /** Returns the same block, to be read once more without repeating its diagnostics. */
  withoutDiagnostics(): Section {
    const { values, place } = this;
    const owner = { word: this.#key, values, rest: values.join(' '), place };
    return new Section({ ...owner, block: this.#statements }, new Diagnostics());
  }

  has(word: string): boolean {
    return this.#statements.some((it) => it.word === word);
  }

  all(word: string): readonly Statement[] {
    return this.#statements.filter((it) => it.word === word);
  }

  /** Returns the last line with a word, which is the one that counts; null if there is none. */
  last(word: string): Statement | null {
    const found = this.all(word);
    const last = found.at(-1) ?? null;
    const texts = new Set(found.map(statementText));
    const topic = `${word} is given ${found.length} times in ${this.title}`;
    if (last !== null && texts.size > 1 && this.diagnostics.isNew(topic)) {
      this.diagnostics.warn(last.place, {
        what: topic,
        instead: `${statementText(last)} counts`,
        remedy: 'remove the others',
      });
    }
    return last;
  }

  /** Returns the blocks of a word. */
  sections(word: string): readonly Section[] {
    const isTopLevel = this.#key === '';
    return this.all(word).map((it) => new Section(it, this.diagnostics, isTopLevel));
  }

  /** Returns the lines of the lists of a word, one for each item that `isItem` accepts. */
  items(word: string, isItem: (text: string, before: string) => boolean): readonly Statement[] {
    return this.all(word).flatMap((list) => {
      const inline = list.rest === '' ? null : toStatement(list.rest, list.place);
      const lines = [...(inline === null ? [] : [inline]), ...(list.block ?? [])];
      return lines.flatMap((line) => this.#splitItems(word, line, isItem));
    });
  }

  /** Returns all words of the lists of a word. */
  listWords(word: string): readonly { readonly text: string; readonly place: SourceLocation }[] {
    return this.all(word).flatMap(({ values, block, place }) => [
      ...values.map((text) => ({ text, place })),
      ...(block ?? []).flatMap((line) =>
        [line.word, ...line.values].map((text) => ({ text, place: line.place })),
      ),
    ]);
  }

  /** Returns the first value of a word; null if it is absent or has none. */
  text(word: string): string | null {
    const statement = this.last(word);
    if (statement === null) return null;
    const [value = ''] = statement.values;
    if (value !== '') return value;
    this.diagnostics.warn(statement.place, {
      what: `${word} has no value`,
      instead: 'the default counts',
      remedy: 'add the value, or remove the line',
    });
    return null;
  }

  /** Returns a value out of `choices`, in any case; null if it is absent or another one. */
  choice<T extends string>(word: string, choices: readonly T[], otherwise: string): T | null {
    const value = this.text(word);
    if (value === null) return null;
    const found = choices.find((it) => it.toLowerCase() === value.toLowerCase());
    const place = this.last(word)!.place;
    if (found === undefined) {
      const meant = nearestName(value, choices);
      this.diagnostics.warn(place, {
        what: `${word} ${value} does not exist`,
        instead: otherwise,
        remedy: meant === undefined ? `choose ${choices.join(', ')}` : `did you mean ${meant}?`,
      });
    } else if (found !== value) {
      this.diagnostics.warn(place, {
        what: `${word} ${value} is written in another case`,
        instead: `${found} counts`,
        keepalived: otherwise,
        remedy: `write ${word} ${found}`,
      });
    }
    return found ?? null;
  }

  /** Returns whether a word is switched on; null if it is absent. */
  flag(word: string): boolean | null {
    const statement = this.last(word);
    if (statement === null) return null;
    const [value = 'on'] = statement.values;
    if (TRUE.has(value.toLowerCase()) || FALSE.has(value.toLowerCase())) {
      return TRUE.has(value.toLowerCase());
    }
    this.diagnostics.warn(statement.place, {
      what: `${word} ${value} is neither on nor off`,
      instead: `${word} is on`,
      remedy: `write ${word} on, or ${word} off`,
    });
    return true;
  }

  /** Returns a whole number; null if the word is absent. */
  integer(word: string, range: NumberRange): number | null {
    return readInteger(this.last(word), range, this.diagnostics);
  }

  /** Returns a time, which is written in seconds, in milliseconds; null if the word is absent. */
  millis(word: string, range: NumberRange): number | null {
    return readMillis(this.last(word), range, this.diagnostics);
  }

  #splitItems(
    word: string,
    line: Statement,
    isItem: (text: string, before: string) => boolean,
  ): readonly Statement[] {
    const words = [line.word, ...line.values];
    const starts = words.flatMap((text, at) =>
      at === 0 || isItem(text, words[at - 1]!) ? [at] : [],
    );
    if (starts.length > 1) {
      this.diagnostics.warn(line.place, {
        what: `a line of ${word} has several items`,
        instead: 'all of them count',
        keepalived: 'takes only the first, or none',
        remedy: 'write each in a line of its own',
      });
    }
    return starts.map((start, index) => {
      const values = words.slice(start + 1, starts[index + 1]);
      const rest = starts.length === 1 ? line.rest : values.join(' ');
      return { word: words[start]!, values, rest, block: null, place: line.place };
    });
  }

  #reportUnknown(statement: Statement): void {
    const { word, place, block } = statement;
    const words = wordsOf(this.#key);
    const omission = omissionOf(this.#key, word);
    if (omission?.kind === 'needless') {
      if (this.diagnostics.isNew(omission.subject))
        this.diagnostics.note(place, omission.text(word));
    } else if (omission !== undefined) this.diagnostics.warn(place, omission.text(word));
    if (words === undefined || words.has(word)) return;
    const home = homeOf(word);
    const meant = nearestName(word, words);
    const endsBlock = block !== null && this.#key !== '';
    this.diagnostics.warn(place, {
      what: `${word} is unknown in ${this.#key === '' ? 'the top level' : this.title}`,
      instead: block === null ? 'the line is skipped' : 'the block is skipped',
      keepalived: endsBlock ? `skips it, and the rest of ${this.title}` : null,
      remedy: remedyOf(home, meant),
    });
  }
}

function remedyOf(home: string | undefined, meant: string | undefined): string {
  if (home === '') return 'move it out of the block';
  if (home !== undefined) return `move it into ${home}`;
  return meant === undefined ? 'remove it' : `did you mean ${meant}?`;
}
