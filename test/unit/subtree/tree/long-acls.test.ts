import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ACL } from '../../../../protocol/generated/data.ts';
import { hasNoOtherReaders, looksEqual } from '../../../../subtree/tree/acls.ts';
import { interimAcl, isPlainInterim } from '../../../../subtree/write/interim-acl.ts';

const COUNT = 1000;
const OWN: ACL = { perms: 30, id: { scheme: 'sasl', id: 'me' } };
const COMPARISONS: Record<string, (a: readonly ACL[], b: readonly ACL[]) => boolean> = {
  looksEqual: (a, b) => looksEqual(a, b) && !looksEqual(a, b.slice(1)),
  hasNoOtherReaders: (a, b) => hasNoOtherReaders(a, b) && !hasNoOtherReaders(a, b.slice(1)),
  isPlainInterim: (a, b) =>
    isPlainInterim([...a, OWN], b) && !isPlainInterim([...a.slice(1), OWN], b),
  interimAcl: (from, to) =>
    interimAcl({ from, to: to.slice(1) }, OWN, 'plain').length === 2 * COUNT - 1,
};

for (const [name, holds] of Object.entries(COMPARISONS)) {
  test(`${name} reads each entry of two long ACLs only a few times`, () => {
    let reads = 0;
    const acl = Array.from({ length: COUNT }, (_, i) => ({
      perms: 1,
      get id() {
        reads++;
        return { scheme: 'sasl', id: `user${i}` };
      },
    }));
    assert.ok(holds(acl, acl.toReversed()));
    assert.ok(reads < 30 * COUNT, `${reads} reads`);
  });
}
