import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { EMPTY_KRB5_CONF } from '../../../../security/kerberos/krb5-conf.ts';
import type { Principal } from '../../../../security/kerberos/principal.ts';
import { ReplayCache } from '../../../../security/kerberos/replay-cache.ts';
import { SaslError } from '../../../../security/sasl-error.ts';
import { openPeerKerberos } from '../../../../server/io/open-peer-kerberos.ts';
import {
  choiceToken,
  encodeKeytab,
  keytabEntry,
  makeLogin,
  principalOf,
  REALM,
} from '../../../support/kerberos-tickets.ts';
import { Random } from '../../../support/random.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const ENTRY = keytabEntry('zk/host1');

const configOf = (...ids: readonly number[]): QuorumConfig =>
  QuorumConfig.parse(ids.map((id) => `server.${id}=host${id}:2888:3888`).join('\n'));

/** Returns the acceptor of server 1. `refusalOf` logs a principal in as a server. */
async function open(t: TestContext) {
  const temp = await makeTempDir('peer-kerberos');
  t.after(temp.remove);
  const path = `${temp.path}/keytab`;
  await writeFile(path, encodeKeytab([ENTRY]));
  const kerberos = openPeerKerberos(
    {
      conf: EMPTY_KRB5_CONF,
      server: { principal: ENTRY.principal, path, entries: [ENTRY] },
      admission: { serviceNames: ['zk'], realms: [REALM], own: ENTRY.principal, trusted: [] },
      learner: null,
      servicePrincipal: 'zk/_HOST',
      canonicalizesHosts: false,
    },
    { ownId: 1, replays: new ReplayCache() },
    { info: () => {}, warn: () => {} },
  );
  t.after(() => kerberos.close());
  const random = new Random(1);
  const refusalOf = (client: Principal, id: number): string => {
    const login = makeLogin({ entry: ENTRY, nowMs: Date.now(), random, ticket: { client } });
    const exchange = kerberos.acceptor!.newExchange();
    try {
      exchange.reply(login.request);
      exchange.reply(choiceToken(login.context));
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      return error.message;
    }
    return kerberos.acceptor!.refusalOf!(exchange.identity!.name, toServerId(id)) ?? 'admitted';
  };
  return { kerberos, refusalOf };
}

test('a principal with an empty part is refused as a server, and ends no process', async (t) => {
  const { kerberos, refusalOf } = await open(t);
  kerberos.setMembers([configOf(1, 2, 3)]);
  for (const client of [
    { components: ['zk', ''], realm: REALM },
    { components: ['', 'host2'], realm: REALM },
    { components: [], realm: REALM },
    { components: ['zk', 'host2'], realm: '' },
  ]) {
    assert.match(refusalOf(client, 2), /has an empty part/);
  }
});

test('the members of the committed and the proposed configuration are admitted', async (t) => {
  const { kerberos, refusalOf } = await open(t);
  const admitted = (): readonly number[] =>
    [2, 3, 4].filter((id) => refusalOf(principalOf(`zk/host${id}`), id) === 'admitted');
  const [before, after] = [configOf(1, 2, 3), configOf(1, 2, 4)];
  kerberos.setMembers([before, before]);
  assert.deepEqual(admitted(), [2, 3]);
  kerberos.setMembers([before, after]);
  assert.deepEqual(admitted(), [2, 3, 4]);
  kerberos.setMembers([after, after]);
  assert.deepEqual(admitted(), [2, 4]);
});
