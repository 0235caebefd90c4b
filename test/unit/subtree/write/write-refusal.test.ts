import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { refusalError } from '../../../../subtree/write/write-refusal.ts';
import { MemoryTree } from '../memory-tree.ts';

test('a refused write is told with its cause, and with a code that says whose it is', async () => {
  const cases: readonly [code: number, apiCode: string, cause: RegExp][] = [
    [ErrorCode.INVALIDACL, 'BAD_REQUEST', /the ACL is invalid/],
    [ErrorCode.NOCHILDRENFOREPHEMERALS, 'REFUSED', /its parent is ephemeral/],
    [ErrorCode.UNIMPLEMENTED, 'REFUSED', /extendedTypesEnabled=true/],
    [ErrorCode.BADARGUMENTS, 'REFUSED', /belongs to the server, or a limit/],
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
