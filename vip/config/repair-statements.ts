import type { Diagnostics } from './diagnostics.ts';
import { needsBlock, wordsOf } from './keywords.ts';
import { type Statement, splitWords, statementText, toStatement } from './statement.ts';

/** Words that can stand without a value. */
const FLAGS: ReadonlySet<string> = new Set(
  (
    'nopreempt preempt dont_track_primary init_fail enable_script_security vrrp_strict ' +
    'strict_mode misc_dynamic inhibit_on_failure smtp_alert full_command persistence_timeout ' +
    'vrrp_skip_check_adv_addr'
  ).split(' '),
);

/** Words whose values are a command with its arguments. */
const COMMANDS = /^(?:script|process|misc_path|notify.*)$/;

/**
 * Returns the statements of a block as keepalived needs them: one word with its values in a line,
 * in lower case, with a blank and not `=` before the value, and without a semicolon.
 */
export function repairStatements(
  statements: readonly Statement[],
  key: string,
  diagnostics: Diagnostics,
): readonly Statement[] {
  const words = wordsOf(key);
  if (words === undefined) return statements;
  return statements.flatMap((statement) =>
    splitAtWords(repairPunctuation(statement, words, diagnostics), words, diagnostics),
  );
}

function repairPunctuation(
  statement: Statement,
  words: ReadonlySet<string>,
  diagnostics: Diagnostics,
): Statement {
  const written = statementText(statement);
  const [, name = '', value = ''] = /^([\w-]+)\s*(?:[=:]\s*)?(.*?)\s*;?$/s.exec(written) ?? [];
  const word = words.has(name) ? name : (sameLetters(name, words) ?? name);
  const text = `${word} ${value}`.trim();
  if (!words.has(word) || text === written) return statement;
  const repaired = toStatement(text, statement.place, statement.block) ?? statement;
  if (statementText(repaired) === written) return statement;
  diagnostics.warn(statement.place, {
    what: `${written} is not in keepalived’s form`,
    instead: `it counts as ${text}`,
    keepalived: words.has(statement.word) ? 'does not accept the value' : 'does not know the word',
    remedy: `write ${text}`,
  });
  return repaired;
}

/** Returns the word that differs only in case, or in dashes instead of underscores. */
function sameLetters(name: string, words: ReadonlySet<string>): string | undefined {
  const letters = (text: string): string => text.toLowerCase().replaceAll('-', '_');
  return [...words].find((word) => letters(word) === letters(name));
}

/** Splits a line that contains several words of its block with their values. */
function splitAtWords(
  statement: Statement,
  words: ReadonlySet<string>,
  diagnostics: Diagnostics,
): readonly Statement[] {
  const line = statementText(statement);
  const parts = splitWords(line);
  const starts = [0];
  let at = 0;
  for (const [index, { text, isQuoted, start }] of parts.entries()) {
    const owner = parts[at]!.text;
    const isValue = index === at + 1 && !FLAGS.has(owner);
    const isArgument = COMMANDS.test(owner) && parts[at + 1]?.isQuoted !== true;
    if (index === 0 || isQuoted || isValue || isArgument || !words.has(text)) continue;
    starts.push(start);
    at = index;
  }
  if (starts.length === 1) return [statement];
  // The words after `real_server IP PORT` in the same line are not a line of their own.
  if (statement.block !== null && !needsBlock(parts[at]!.text)) return [statement];
  const others = starts.slice(1).map((start) => splitWords(line.slice(start))[0]!.text);
  diagnostics.warn(statement.place, {
    what: `the line has several words: ${others.join(', ')} after ${statement.word}`,
    instead: 'all of them count',
    keepalived: 'takes only the first word of a line',
    remedy: 'write each in a line of its own',
  });
  return starts.flatMap((start, index) => {
    const next = starts[index + 1];
    const block = next === undefined ? statement.block : null;
    return toStatement(line.slice(start, next).trim(), statement.place, block) ?? [];
  });
}
