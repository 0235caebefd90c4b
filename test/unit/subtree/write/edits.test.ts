import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestId } from '../../../../client/digest-id.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import { parseEdits } from '../../../../subtree/write/edits.ts';
import { Random } from '../../../support/random.ts';

const SET = { op: 'set', path: '/a', version: 0, czxid: '0x1', data: { text: 'x' } };
const ENTRY = { scheme: 'digest', id: digestId('ann', 'pw'), perms: 31 };
const ACL = { op: 'acl', path: '/a', version: 0, acl: [ENTRY] };
const CREATE = { op: 'create', path: '/a', mode: 'ttl', ttlMs: 1, sequential: true, parents: true };
const DELETE = { op: 'delete', path: '/a', version: 0, recursive: true, count: 1 };

test('an invalid change is refused with the field and a remedy', () => {
  const cases: readonly [readonly unknown[], RegExp][] = [
    [[], /the field changes has a wrong value/],
    [[null], /changes\[0\].op has a wrong value/],
    [[SET, { ...SET, version: undefined }], /the field changes\[1\].version is missing/],
    [[{ ...SET, version: 2 ** 32 }], /version has a wrong value/],
    [[{ ...SET, data: undefined }], /data is missing/],
    [[{ ...SET, cZxid: '0x1' }], /unknown field; its fields are .*czxid/],
    [[{ ...SET, path: '/a/' }], /cannot use "\/a\/": a path must not end with/],
    [[{ ...SET, data: { text: '\ud800' } }], /whole Unicode characters/],
    [[{ ...SET, data: { base64: 'a*==' } }], /write base64/],
    [[{ ...SET, data: { text: '', base64: '' } }], /data has a wrong value/],
    [[{ ...ACL, acl: [{ ...ENTRY, isMasked: true }] }], /masked hash/],
    [[{ ...ACL, acl: [{ ...ENTRY, id: 'ann:x' }] }], /masked hash/],
    [[{ ...ACL, acl: [] }], /at least one entry/],
    [[ACL, SET], /send that change alone/],
    [[{ ...CREATE, mode: 'ephemeral' }], /one of persistent, container, ttl/],
    [[{ ...CREATE, mode: 'persistent' }], /add the mode ttl/],
    [[{ ...CREATE, mode: 'container' }], /a container cannot be sequential/],
    [[{ ...DELETE, path: '/' }], /belongs to the server/],
    [Array(10_001).fill(SET), /over 10000 changes/],
  ];
  for (const [changes, message] of cases) assert.throws(() => parseEdits({ changes }), message);
});

test('any value in any field gives changes or an ApiError', () => {
  const random = new Random(1);
  const values = [undefined, null, true, -1, 0.5, '', '/', '0x', [], [null], [[]], {}, { text: 1 }];
  for (let round = 0; round < 500; round++) {
    const change = random.pick<object>([SET, ACL, CREATE, DELETE]);
    assert.equal(parseEdits({ changes: [change] }).length, 1);
    const changes = [
      { ...change, [random.pick(Object.keys(change))]: values[random.below(values.length)] },
    ];
    try {
      parseEdits({ changes });
    } catch (error) {
      assert.ok(error instanceof ApiError, JSON.stringify(changes));
    }
  }
});

test('a password in the place of its hash is refused', () => {
  const acl = [{ ...ENTRY, id: 'ann:pw' }];
  for (const change of [{ op: 'create' }, { op: 'acl', version: 0 }]) {
    assert.throws(() => parseEdits({ changes: [{ ...change, path: '/a', acl }] }), /no login/);
  }
});
