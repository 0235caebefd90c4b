import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { refusalError } from '../../../../subtree/write/write-refusal.ts';
import { MemoryTree } from '../memory-tree.ts';

test('a refused write is told with its cause, and with a code that says whose it is', async () => {
  const cases: readonly [code: number, apiCode: string, cause: RegExp][] = [
    [ErrorCode.INVALIDACL, 'BAD_REQUEST', /the ACL is invalid/],
    [ErrorCode.NOCHILDRENFOREPHEMERALS, 'REFUSED', /its parent is ephemeral/],
    [ErrorCode.UNIMPLEMENTED, 'REFUSED', /lacks this operation$/],
    [ErrorCode.BADARGUMENTS, 'REFUSED', /an argument is invalid, or a limit/],
    [ErrorCode.MARSHALLINGERROR, 'REFUSED', /has failed; see the log/],
    [ErrorCode.QUOTAEXCEEDED, 'REFUSED', /a quota on this path or above it/],
    [ErrorCode.SYSTEMERROR, 'UNAVAILABLE', /low on disk space or memory/],
    [ErrorCode.THROTTLEDOP, 'BUSY', /overloaded/],
    [ErrorCode.NOTREADONLY, 'UNAVAILABLE', /no quorum/],
    [ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH, 'UNAUTHENTICATED', /requires authentication/],
    [ErrorCode.SESSIONMOVED, 'UNAVAILABLE', /the server replies SESSIONMOVED/],
  ];
  for (const [code, apiCode, cause] of cases) {
    const error = await refusalError(new MemoryTree(), { kind: 'create', path: '/a' }, code);
    assert.equal(error.problem.code, apiCode, error.message);
    assert.match(error.message, cause);
  }
});

test('a remedy is given only for the write to which it applies', async () => {
  const tree = new MemoryTree();
  const limits = Buffer.from('count=-1,bytes=-1=;byteHardLimit=10;countHardLimit=2');
  tree.put('/zookeeper/quota/a/zookeeper_limits', { data: limits });
  tree.put('/zookeeper/quota/a/zookeeper_stats', { data: Buffer.from('count=2,bytes=7') });
  for (const [op, code, words] of [
    [{ kind: 'create', ttlMs: 1 }, ErrorCode.UNIMPLEMENTED, /extendedTypesEnabled=true/],
    [{ kind: 'create', data: Buffer.alloc(1 << 20) }, ErrorCode.MARSHALLINGERROR, /shorten/],
    [{ kind: 'delete', path: '/zookeeper' }, ErrorCode.BADARGUMENTS, /belongs to the server/],
    [{ kind: 'delete' }, ErrorCode.SYSTEMERROR, /has failed; see the log/],
    [{ kind: 'create' }, ErrorCode.QUOTAEXCEEDED, /of \/a allows 2 znodes \(2 in use\); delete/],
    [{ kind: 'setData' }, ErrorCode.QUOTAEXCEEDED, /of \/a allows 10 bytes \(7 in use\); store/],
  ] as const) {
    assert.match((await refusalError(tree, { path: '/a/b', ...op }, code)).message, words);
  }
});
