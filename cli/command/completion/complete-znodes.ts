import { childPath } from '../../../lib/text/znode-path.ts';
import { visibleLine } from '../../output/visible-text.ts';
import { type CommandText, type CommonArguments, optionOf } from '../command.ts';
import { type Context, NO_TARGET, type TargetArguments } from '../context.ts';
import { resolveAddress } from '../znode-path.ts';

/** A key press must not hang when no server answers. */
const TIMEOUT_MS = 1500;
/** With more candidates, the slash after those with children is not worth the requests. */
const MAX_EXAMINED = 200;

/**
 * Returns the completions of the last word if it is a znode; none if anything fails. Null if the
 * word is something else.
 *
 * @param line the words after the name of the command, as the shell has split them
 */
export async function completeZnodes(
  line: readonly string[],
  text: CommandText,
  context: Context,
): Promise<readonly string[] | null> {
  const isBash = context.environmentVariable('SHELL')?.endsWith('bash') === true;
  const words = (isBash ? rejoined(line) : line).map(unquoted);
  const typed = words.pop() ?? '';
  const args = argumentsBefore(words, text);
  if (args === null || typed.startsWith('-')) return null;
  const last = text.operands.at(-1);
  const operand = text.operands[args.operands.length] ?? (last?.isRepeated ? last : undefined);
  if (operand?.isZnode !== true) return null;
  const found = await Promise.race([
    candidatesOf(typed || '/', args, context).catch(() => []),
    context.pause(TIMEOUT_MS).then(() => []),
  ]);
  return isBash ? found.map((it) => forBash(it, typed, line.at(-1) ?? '')) : found;
}

async function candidatesOf(
  typed: string,
  args: TargetArguments,
  context: Context,
): Promise<string[]> {
  const start = typed.slice(0, typed.lastIndexOf('/') + 1);
  const { servers, path } = resolveAddress(start, context);
  const options = { requestTimeoutMs: TIMEOUT_MS, ...(servers === null ? {} : { servers }) };
  const client = await (await context.openTarget(args, options)).connect();
  const names = (await client.getChildren(path))
    .filter((name) => (start + name).startsWith(typed) && visibleLine(name) === name)
    .sort();
  if (names.length > MAX_EXAMINED) return names.map((name) => start + name);
  return Promise.all(
    names.map(async (name) => {
      const stat = await client.exists(childPath(path, name)).catch(() => null);
      return start + name + ((stat?.numChildren ?? 0) > 0 ? '/' : '');
    }),
  );
}

/** Reads an incomplete line. Null if the next word is the value of an option. */
function argumentsBefore(
  words: readonly string[],
  text: CommandText,
): (CommonArguments & TargetArguments) | null {
  const operands: string[] = [];
  const options: Record<string, string | null> = {};
  for (let i = 0; i < words.length; i++) {
    const [, word, joined] = /^(-[^=]+)(?:=(.*))?$/s.exec(words[i]!) ?? [];
    if (word === undefined) operands.push(words[i]!);
    const option = optionOf(word ?? '', text);
    if (option?.value === undefined) continue;
    const value = joined ?? words[++i];
    if (value === undefined) return null;
    options[option.name] = value;
  }
  // A completion cannot ask for a password.
  if (/^(digest|sasl):[^:]*$/.test(options['auth'] ?? '')) options['auth'] = null;
  return { ...NO_TARGET, ...options, operands, systemProperties: new Map() };
}

/** Joins the words that bash splits at `:`, `=` and `@`. */
function rejoined(line: readonly string[]): string[] {
  const words: string[] = [];
  for (const [at, word] of line.entries()) {
    const isPart = words.length > 0 && (isSeparator(word) || isSeparator(line[at - 1]!));
    words.push(isPart ? words.pop() + word : word);
  }
  return words;
}

function isSeparator(word: string): boolean {
  return /^[:=@]+$/.test(word);
}

function unquoted(word: string): string {
  return word.replace(/\\(.)|'([^']*)'?|"([^"]*)"?/gs, (_, a, b, c) => a ?? b ?? c);
}

/** Returns the text that bash inserts in the place of `piece`, the last part of the typed word. */
function forBash(candidate: string, typed: string, piece: string): string {
  // After an open quote, bash replaces only what follows that quote.
  const [, , quote, inside] = /^(\\.|'[^']*'|"[^"]*"|[^'"\\])*(['"])(.*)$/s.exec(piece) ?? [];
  if (quote !== undefined && !inside!.includes(quote)) {
    const rest = candidate.slice(typed.length - inside!.length);
    return quote === "'"
      ? rest.replaceAll("'", "'\\''")
      : rest.replace(/["$`\\]/g, '\\$&').replaceAll('!', '"\\!"');
  }
  const replaced = isSeparator(piece) ? '' : unquoted(piece);
  const rest = candidate.slice(typed.length - replaced.length);
  return rest.replace(/[^\w%+,./:=\u00a1-\uffff-]/g, '\\$&');
}
