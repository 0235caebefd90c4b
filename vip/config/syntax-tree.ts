import { Diagnostics, type SourceLocation } from './diagnostics.ts';
import { blockKey, needsBlock, wordsOf } from './keywords.ts';
import type { SourceLine } from './source-lines.ts';
import { type Statement, statementText, toStatement } from './statement.ts';

type OpenStatement = Omit<Statement, 'block'> & { block: OpenStatement[] | null };

/** A block whose `}` is still to come. */
type Frame = {
  /** Key in the tables of `keywords.ts`. */
  readonly key: string;
  readonly statements: OpenStatement[];
  /** The statement that has the block; null at the top level. */
  readonly owner: OpenStatement | null;
};

/** Returns the statements of a configuration with their blocks. */
export function parseStatements(
  lines: readonly SourceLine[],
  diagnostics: Diagnostics,
): readonly Statement[] {
  const parser = new StatementParser(false);
  const asWritten = parser.parse(lines);
  // Misplaced words are common, so they say where a brace is missing only if one is.
  const last = parser.isClosed ? parser : new StatementParser(true);
  const statements = parser.isClosed ? asWritten : last.parse(lines);
  diagnostics.addAll(last.diagnostics);
  return statements;
}

class StatementParser {
  readonly diagnostics: Diagnostics = new Diagnostics();
  readonly #closesBlocks: boolean;
  readonly #frames: Frame[] = [{ key: '', statements: [], owner: null }];

  /** `closesBlocks`: whether a word that belongs to an outer block ends the inner ones. */
  constructor(closesBlocks: boolean) {
    this.#closesBlocks = closesBlocks;
  }

  get isClosed(): boolean {
    return this.#frames.length === 1;
  }

  parse(lines: readonly SourceLine[]): readonly Statement[] {
    const top = this.#frame.statements;
    for (const { text, place } of lines) {
      if ((text.match(/(?<!\\)"/g) ?? []).length % 2 === 1) this.#warnOfQuote(place);
      for (const part of splitAtBraces(text)) {
        if (part === '{') this.#open(place);
        else if (part === '}') this.#close(place);
        else this.#add(part, place);
      }
    }
    if (this.#closesBlocks && !this.isClosed) this.#reportOpen('at the end of the file');
    return top;
  }

  get #frame(): Frame {
    return this.#frames.at(-1)!;
  }

  #add(text: string, place: SourceLocation): void {
    const statement = toStatement(text, place) as OpenStatement | null;
    if (statement === null) return;
    if (this.#closesBlocks) this.#closeForeign(statement);
    const before = this.#frame.statements.at(-1);
    if (before !== undefined && this.#lacksBrace(before, statement)) {
      this.diagnostics.warn(before.place, {
        what: `${statementText(before)} has no {`,
        instead: 'the block begins in the next line',
        remedy: 'write { at the end of the line',
      });
      this.#openBlock(before);
    }
    this.#frame.statements.push(statement);
  }

  #lacksBrace(before: OpenStatement, next: Statement): boolean {
    if (before.block !== null || !needsBlock(before.word)) return false;
    const words = wordsOf(blockKey(before.word, this.#frames.length === 1));
    // A list without braces has its items in the same line.
    return words === undefined ? before.values.length === 0 : words.has(next.word);
  }

  #open(place: SourceLocation): void {
    const owner = this.#frame.statements.at(-1);
    if (owner !== undefined && owner.block === null) {
      this.#openBlock(owner);
      return;
    }
    this.diagnostics.warn(place, {
      what: 'a { follows no word',
      instead: 'it is skipped with its }',
      keepalived: 'skips it, but ends the outer block at its }',
      remedy: 'remove both',
    });
    this.#frames.push(this.#frame);
  }

  #openBlock(owner: OpenStatement): void {
    const key = blockKey(owner.word, this.#frames.length === 1);
    const statements: OpenStatement[] = [];
    owner.block = statements;
    this.#frames.push({ key, statements, owner });
  }

  #close(place: SourceLocation): void {
    if (!this.isClosed) {
      this.#frames.pop();
      return;
    }
    this.diagnostics.warn(place, {
      what: 'a } closes no block',
      instead: 'it is skipped',
      remedy: 'remove it, or look for an earlier one that closes a block too soon',
    });
  }

  /** Ends the blocks that cannot contain a statement, if an outer one can. */
  #closeForeign({ word, place }: Statement): void {
    const home = this.#frames.findLastIndex(({ key }) => wordsOf(key)?.has(word) === true);
    if (home < 0 || home === this.#frames.length - 1) return;
    this.#reportOpen(`before ${place.file}:${place.line}`);
    this.#frames.length = home + 1;
  }

  #reportOpen(where: string): void {
    const { owner } = this.#frame;
    if (owner === null) return;
    this.diagnostics.error(owner.place, {
      what: `the block ${statementText(owner)} has no }`,
      instead: 'okapi vip does not start',
      keepalived: 'takes what follows for a part of the block',
      remedy: `write } ${where}`,
    });
  }

  #warnOfQuote(place: SourceLocation): void {
    this.diagnostics.warn(place, {
      what: 'a double quote is not closed',
      instead: 'the word ends with the line',
      keepalived: 'drops the word',
      remedy: 'close it',
    });
  }
}

/** Splits a line at braces, except those in double quotes and in `${NAME}`. */
function splitAtBraces(line: string): readonly string[] {
  const parts: string[] = [];
  let text = '';
  for (const [part] of line.matchAll(/"[^"]*"?|\$\{[^}]*\}|[{}]|[^"{}$]+|\$/g)) {
    if (part !== '{' && part !== '}') text += part;
    else {
      parts.push(text, part);
      text = '';
    }
  }
  return [...parts, text];
}
