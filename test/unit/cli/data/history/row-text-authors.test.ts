import assert from 'node:assert/strict';
import { test } from 'node:test';
import { headLines } from '../../../../../cli/data/history/row-text.ts';
import { SYSTEM_TIME } from '../../../../../cli/output/io/system-time.ts';
import type { ApiRow } from '../../../../../subtree/api/api-types.ts';

const ROW: ApiRow = {
  kind: 'row',
  firstZxid: '0x1',
  lastZxid: '0x1',
  firstWallMs: 0,
  lastWallMs: 0,
  session: '0x1',
  cause: 'client',
  path: '/a',
  counts: { create: 0, set: 1, acl: 0, delete: 0 },
  isEphemeral: false,
  changes: [],
  action: null,
  next: '',
};

test('the super user is named once, and a client that only claims the name is marked', () => {
  const ports = { style: { width: 80, hasColor: false }, time: SYSTEM_TIME };
  for (const [ids, expected] of [
    ['super: digest:super', 'the super user'],
    ['super: digest:root', 'the super user, digest:root (claimed)'],
    ['sasl:ann super:', 'the super user, sasl:ann'],
    ['super:CN=a x509:CN=a', 'the super user, x509:CN=a'],
    ['digest:super', 'digest:super (claimed)'],
    ['digest:', 'digest (claimed)'],
  ] as const) {
    const users = ids.split(' ').map((id) => {
      const [scheme = '', name = ''] = id.split(':');
      return { scheme, name, isClaim: scheme === 'digest' };
    });
    const [line] = headLines(ROW, { address: null, port: null, users }, ports);
    assert.equal(line?.split(' by ')[1], `${expected}, session 0x1`);
  }
});
