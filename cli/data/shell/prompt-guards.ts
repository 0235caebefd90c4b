/** What the prompt refuses or asks about, where zkCli goes on in silence. Scripts skip this. */

import { toPlural } from '../../../lib/text/quantities.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import type { Target } from '../../command/context.ts';
import { InvocationError } from '../../command/exit.ts';
import { lineText } from '../../output/value-text.ts';
import { parseAcl } from '../node/acl-operand.ts';
import { BROKEN_JSON, breaksJson, dataIfReadable, lockOutQuestion } from '../write/warnings.ts';
import { type ParsedLine, parseOptions } from './zkcli/syntax.ts';
import { ZKCLI_COMMANDS } from './zkcli/zkcli.ts';

/** The operands that commands use, if that is more than their path. */
const OPERANDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['create', ['path', 'data', 'acl']],
  ['set', ['path', 'data']],
  ['setAcl', ['path', 'acl']],
  ['addauth', ['scheme', 'auth']],
  ['connect', ['host:port,…']],
  ['printwatches', ['on|off']],
  ['redo', ['number']],
]);
const QUOTES = `put a word with blanks in quotes, as in '{"a": 1}'`;

/**
 * Refuses a line of which zkCli would drop a word or a part of an ACL, or whose ACL matches no
 * login. No message repeats a word, which can be a password.
 *
 * @throws InvocationError; ZkCliError for invalid options
 */
export function checkPromptLine([name = '', ...words]: readonly string[]): void {
  const command = ZKCLI_COMMANDS.get(name);
  const operands = command === undefined ? words : parseOptions(words, command).operands;
  const used = OPERANDS.get(name) ?? (command?.hasPath === true ? ['path'] : []);
  const extra = operands.slice(used.length);
  // zkCli still reads the old form `get /path true` as `get -w /path`.
  const isWatch = ['ls', 'get', 'stat'].includes(name) && /^(true|watch)$/.test(extra.join(' '));
  if (extra.length > 0 && !isWatch) {
    const mayBeVersion = command?.values?.includes('v') === true && /^\d+$/.test(extra.join(' '));
    const remedy = used.length === 0 ? 'omit the others' : QUOTES;
    throw new InvocationError(
      `the line was not run: it has more words than "${[name, ...used].join(' ')}"; ${mayBeVersion ? 'write a version after -v, or ' : ''}${remedy}`,
    );
  }
  const acl = operands[used.indexOf('acl')];
  if (acl === undefined) return;
  if (name === 'create' && !/^[\w-]+:.*:/s.test(acl)) {
    throw new InvocationError(
      `the line was not run: the word after the data is not an ACL of the form scheme:id:permissions; ${QUOTES}`,
    );
  }
  if (!isReadAlike(acl, parseAcl(acl))) {
    throw new InvocationError(
      `the line was not run: ${name} would drop a part of this ACL; use ${name === 'create' ? 'create --acl' : 'acl --set'}`,
    );
  }
}

/** Returns what to ask before a line that has passed {@link checkPromptLine}; null if nothing. */
export async function questionBefore(
  name: string,
  { operands: [path = '', word], options }: ParsedLine,
  target: Target,
): Promise<string | null> {
  if (name === 'deleteall') {
    const count = (await (await target.connect()).exists(path))?.numChildren ?? 0;
    const children = toPlural(count, 'child', 'children');
    return count === 0 ? null : `Delete ${lineText(path)} with ${children} and all below?`;
  }
  if (word === undefined) return null;
  if (name === 'setAcl') return lockOutQuestion(await target.connect(), target, parseAcl(word));
  if (name !== 'set' || options.has('b')) return null;
  const old = await dataIfReadable(await target.connect(), path);
  return breaksJson(old, word) ? `Store it, although ${BROKEN_JSON}?` : null;
}

/** zkCli divides an ACL at each comma, also within an id, and lacks the short form `auth`. */
function isReadAlike(text: string, acl: readonly ACL[]): boolean {
  const entries = text.split(',');
  return entries.length === acl.length && entries.every((it) => it.includes(':'));
}
