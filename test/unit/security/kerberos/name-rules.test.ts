import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KerberosError } from '../../../../security/kerberos/kerberos-error.ts';
import { compileJavaPattern } from '../../../../security/kerberos/rules/java-pattern.ts';
import { NameRules } from '../../../../security/kerberos/rules/name-rules.ts';
import { principalOf, REALM } from '../../../support/kerberos-tickets.ts';
import { mutateBytes } from '../../../support/mutate-bytes.ts';
import { Random } from '../../../support/random.ts';
import { seedCount } from '../../../support/seed-count.ts';
import { NAME_RULE_CASES } from '../../../support/vectors/kerberos/name-rule-cases.ts';

test('rules give the short names that Apache ZooKeeper gives', () => {
  for (const [rules, principal, expected] of NAME_RULE_CASES) {
    const name = new NameRules(rules, REALM).shortNameOf(principalOf(principal));
    assert.equal(name, expected, `${rules} for ${principal}`);
  }
});

test('DEFAULT does not apply without a default realm, and an empty name is none', () => {
  assert.equal(new NameRules('DEFAULT', null).shortNameOf(principalOf('a')), null);
  assert.equal(new NameRules('RULE:[1:$1]s/a//', REALM).shortNameOf(principalOf('a')), null);
});

test('an invalid or unsupported rule is refused with the place of the fault', () => {
  for (const [rules, message] of [
    ['DEFAULT RULE:[1:$1]s/a/b/L', /^"L" is not DEFAULT or RULE:/],
    ['RULE:[1:$1]((a|b)c)', /^the pattern \(a\|b is invalid: missing closing \)$/],
    ['RULE:[1:$2]', /^\$2 in \$2 is none of \$0 to \$1/],
    ['RULE:[1:$]', /is none of/],
    ['RULE:[1:$1]s/(a)/$2/', /^\$2 in \$2 is none of \$0 to \$1/],
    ['RULE:[1:$1]s/a/b\\/', /is none of/],
    ['RULE:[1:$1]s/(?=a)//', /not supported at \(\?=a/],
    ['RULE:[1:$1]s/(a)\\1//', /not supported at \\1/],
    ['RULE:[1:$1](a*+)', /a\*\+ is invalid: invalid nested repetition/],
    ['RULE:[1:$1]([a-z&&[^b]])', /not supported at &&/],
    ['RULE:[1:$1]([a)', /is incomplete/],
    ['RULE:[1:$1]([z-a])', /ends before it begins/],
    ['RULE:[1:$1](a{3,2})', /a\{3,2\} is invalid: invalid repeat count/],
    ['RULE:[1:$1]s/(a*)*//', /can be empty/],
    ['RULE:[1:$1]s/(a{999}){999}//', /is invalid: invalid repeat count/],
    [`RULE:[1:$1]s/${'('.repeat(5000)}//`, /is invalid: /],
  ] as const) {
    assert.throws(() => new NameRules(rules, REALM), { name: 'KerberosError', message }, rules);
  }
});

test('patterns for which backtracking would not end are matched', () => {
  const text = 'a'.repeat(1000);
  for (const pattern of ['(a+)+b', '(a|aa)+b', `${'.*'.repeat(20)}b`]) {
    const compiled = compileJavaPattern(pattern);
    assert.equal(compiled.matches(text), false);
    assert.equal(compiled.matcher(text).replaceFirst(''), text);
    assert.equal(compiled.matches(`${text}b`), true);
  }
});

/** Returns a pattern that means the same in Java and JavaScript: no group of it is repeated. */
function randomPattern(random: Random, depth: number, mayCapture: boolean): string {
  const parts = Array.from({ length: random.between(1, 3) }, () => {
    if (random.chance(8)) return random.pick(['^', '$']);
    const count = random.pick([
      '',
      '',
      '',
      '*',
      '+',
      '?',
      '*?',
      '+?',
      '??',
      '{2}',
      '{1,2}',
      '{1,}?',
    ]);
    if (depth === 0 || random.chance(65)) {
      return random.pick(['a', 'b', '.', '[ab]', '[^a]', '\\d', '\\.', '[a-c1]']) + count;
    }
    if (mayCapture && count === '') return `(${randomPattern(random, depth - 1, true)})`;
    return `(?:[ab1](?:${randomPattern(random, depth - 1, false)}))${count}`;
  });
  const others =
    depth > 0 && random.chance(30) ? [randomPattern(random, depth - 1, mayCapture)] : [];
  return [parts.join(''), ...others].join('|');
}

test('random patterns match and replace as RegExp does', () => {
  for (let seed = 0; seed < seedCount(400, 4000); seed++) {
    const random = new Random(seed);
    const source = randomPattern(random, 2, true);
    const pattern = compileJavaPattern(source);
    const shown = (...groups: unknown[]): string =>
      `<${groups.slice(0, pattern.groupCount() + 1).join()}>`;
    for (let round = 0; round < 8; round++) {
      const text = Array.from({ length: random.below(8) }, () => random.pick([...'aab1.'])).join(
        '',
      );
      const what = `seed ${seed}: ${source} on ${text}`;
      assert.equal(pattern.matches(text), new RegExp(`^(?:${source})$`).test(text), what);
      const expected = text.replace(new RegExp(source, 'g'), shown);
      assert.equal(pattern.matcher(text).replaceAll(shown), expected, what);
    }
  }
});

test('altered rules are refused with a KerberosError, or give a simple name or none', () => {
  for (let seed = 0; seed < seedCount(2000, 20_000); seed++) {
    const random = new Random(seed);
    const [valid, principal] = random.pick(NAME_RULE_CASES);
    const text = mutateBytes(Buffer.from(valid), random).toString();
    let rules: NameRules;
    try {
      rules = new NameRules(text, REALM);
    } catch (error) {
      assert(error instanceof KerberosError, `seed ${seed}: ${error}`);
      continue;
    }
    assert.match(rules.shortNameOf(principalOf(principal)) ?? 'none', /^[^/@]+$/, `seed ${seed}`);
  }
});
