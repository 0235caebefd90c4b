/** Requests whose txns would be too long for any server to read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import type { ACL } from '../../../../../protocol/generated/data.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import {
  auth,
  create,
  multi,
  type Operation,
  read,
  setAcl,
} from '../../../../support/vectors/requests.ts';

/** `auth` stands for all identities of the client, so a short request results in a long txn. */
const OWN: readonly ACL[] = [{ perms: 31, id: { scheme: 'auth', id: '' } }];
const IDENTITY_BYTES = 300;
const MAX_TXN_BYTES = 2000;

const LONG_WRITES: Readonly<Record<string, Operation>> = {
  create: create('/a', { acl: OWN }),
  setACL: setAcl('/', OWN),
  multi: multi(OpCode.multi, [create('/a'), create('/a/b', { acl: OWN })]),
};

/** A client whose identities take `MAX_TXN_BYTES` together. */
async function start(
  juteMaxBufferExtraBytes: number,
): Promise<{ server: InProcessServer; client: NetworkClient }> {
  const config = { juteMaxBufferBytes: MAX_TXN_BYTES / 2, juteMaxBufferExtraBytes };
  const server = await InProcessServer.start({ config });
  const client = server.session();
  for (let i = 0; i < MAX_TXN_BYTES / IDENTITY_BYTES; i++) {
    client.request(auth('digest', `${i}${'u'.repeat(IDENTITY_BYTES)}:password`), -4);
  }
  return { server, client };
}

for (const [name, operation] of Object.entries(LONG_WRITES)) {
  test(`${name} is rejected when its txn is longer than servers accept`, async () => {
    const { server, client } = await start(MAX_TXN_BYTES / 2);
    assert.equal(client.request(operation).err, ErrorCode.BADARGUMENTS);
    assert.equal(server.log.matching('write rejected').length, 1);
    // The rejected request leaves no pending changes for later ones.
    assert.equal(client.request(create('/a')).err, ErrorCode.OK);
    assert.equal(client.request(read(OpCode.exists, '/a/b')).err, ErrorCode.NONODE);
    const again = await server.crashAndRestart();
    assert.equal(again.session().request(read(OpCode.exists, '/a')).err, ErrorCode.OK);
    assert.equal(again.log.lines.filter(({ level }) => level !== 'info').length, 0);
  });

  test(`${name} is executed when its txn fits within jute.maxbuffer.extrasize`, async () => {
    const { client } = await start(2 * MAX_TXN_BYTES);
    assert.equal(client.request(operation).err, ErrorCode.OK);
  });
}
