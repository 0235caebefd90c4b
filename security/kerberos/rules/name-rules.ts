import { KerberosError } from '../kerberos-error.ts';
import type { Principal } from '../principal.ts';
import { compileJavaPattern } from './java-pattern.ts';

/** Returns the short name that a rule gives a principal; null if the rule does not apply. */
type Rule = (principal: Principal) => string | null;

/** The grammar of Apache ZooKeeper's KerberosName. */
const RULE =
  /\s*(?:DEFAULT|RULE:\[(\d+):([^\]]*)\](?:\(([^)]*)\))?(?:s\/([^/]*)\/([^/]*)\/(g)?)?)/y;
const FORM = 'DEFAULT or RULE:[n:format](pattern)s/from/to/g';

/**
 * The rules of `security.auth_to_local`, which turn a principal into a short name.
 *
 *     rules = *( "DEFAULT" / "RULE:[" n ":" format "]" [ "(" pattern ")" ]
 *                [ "s/" pattern "/" replacement "/" [ "g" ] ] )
 */
export class NameRules {
  readonly #rules: Rule[] = [];

  /**
   * @param defaultRealm realm to which `DEFAULT` applies; null if none is known
   * @throws KerberosError if a rule is invalid, or has a pattern that is not supported
   */
  constructor(text: string, defaultRealm: string | null) {
    const trimmed = text.trim();
    const next = new RegExp(RULE);
    while (next.lastIndex < trimmed.length) {
      const rest = trimmed.slice(next.lastIndex).trim();
      const match = next.exec(trimmed);
      if (match === null) {
        throw new KerberosError(`${JSON.stringify(rest.slice(0, 60))} is not ${FORM}`);
      }
      this.#rules.push(match[1] === undefined ? defaultRule(defaultRealm) : ruleOf(match));
    }
  }

  /**
   * Returns the result of the first rule that applies. Null if none does, or if that result is
   * empty or has a `/` or `@`; later rules are then not tried, as in Apache ZooKeeper.
   */
  shortNameOf(principal: Principal): string | null {
    for (const rule of this.#rules) {
      const name = rule(principal);
      if (name !== null) return /^[^/@]+$/.test(name) ? name : null;
    }
    return null;
  }
}

function defaultRule(defaultRealm: string | null): Rule {
  return ({ components, realm }) => (realm === defaultRealm ? (components[0] ?? null) : null);
}

function ruleOf([, count, format = '', filter, from, to = '', all]: RegExpExecArray): Rule {
  const componentCount = Number(count);
  const formatted = templateOf(format, /\$(\d*)/g, componentCount);
  const filterPattern = filter === undefined ? null : patternOf(filter);
  const fromPattern = from === undefined ? null : patternOf(from);
  const replacement = replacementOf(to, fromPattern?.groupCount() ?? 0);
  return ({ components, realm }) => {
    if (components.length !== componentCount) return null;
    const base = formatted([realm, ...components]);
    if (filterPattern?.matches(base) === false) return null;
    const matcher = fromPattern?.matcher(base);
    if (matcher === undefined) return base;
    const replacer = (...groups: string[]): string => replacement(groups);
    return all === undefined ? matcher.replaceFirst(replacer) : matcher.replaceAll(replacer);
  };
}

function patternOf(source: string) {
  try {
    return compileJavaPattern(source);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new KerberosError(`the pattern ${source} ${error.message}`);
  }
}

/** A value is undefined for a group that took no part in the match. */
type Template = (values: readonly (string | undefined)[]) => string;

/** In Java's replacements, a backslash escapes, and `$12` is `$1` and `2` without a group 12. */
function replacementOf(text: string, groupCount: number): Template {
  const numbers = Array.from({ length: groupCount + 1 }, (_, index) => groupCount - index);
  return templateOf(text, new RegExp(`\\$(${numbers.join('|')}|\\d?)|\\\\(.?)`, 'gs'), groupCount);
}

/** @param special matches a reference (group 1: its number) or an escape (group 2: its text) */
function templateOf(text: string, special: RegExp, maxNumber: number): Template {
  for (const [whole, number, escaped] of text.matchAll(special)) {
    if (number === '' || escaped === '' || Number(number) > maxNumber) {
      throw new KerberosError(`${whole} in ${text} is none of $0 to $${maxNumber}`);
    }
  }
  return (values) =>
    text.replace(special, (_, number: string | undefined, escaped: string) =>
      number === undefined ? escaped : (values[Number(number)] ?? ''),
    );
}
