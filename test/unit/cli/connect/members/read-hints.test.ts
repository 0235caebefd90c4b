import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readHints } from '../../../../../cli/connect/members/read-hints.ts';
import { toServerId } from '../../../../../election/membership/server-id.ts';
import { addressText } from '../../../../../health/address.ts';
import { ProbeSet } from '../../../../../health/probe-set.ts';
import { decodeText } from '../../../../../lib/decode-text.ts';

/** Reads `file` among these files. Addresses that are only guessed have a question mark. */
async function find(files: Readonly<Record<string, string>>, file = 'zoo.cfg', usesTls = false) {
  const list = await readHints(
    file,
    { systemProperties: new Map(), usesTls },
    {
      disk: {
        listDirectory: async (path) =>
          `${path}/members` in files ? [{ name: 'members', kind: 'file' }] : null,
      },
      readText: async (path) => {
        const text = files[path];
        return text === undefined ? null : decodeText(Buffer.from(text));
      },
      environmentVariable: () => undefined,
    },
  );
  const evidence = new ProbeSet(list, [], { usesTls });
  const places = evidence.lines.map((line) => {
    const { stated, guessed } = evidence.placesOf(line);
    return stated.length > 0 ? stated.map(addressText) : guessed.map((it) => `${addressText(it)}?`);
  });
  const addresses = [
    ...list.named.map(addressText),
    ...places.map((it) => [...new Set(it)].join('|')),
  ];
  return {
    verifier: list.config?.verifier,
    ownId: list.own?.id ?? null,
    addresses,
    unlistedId: list.unlistedId,
  };
}

const SERVERS = `server.1=zk1:2888:3888
server.2=zk2:2888:3888|10.0.0.2:2888:3888
server.3=zk3:2888:3888:observer;10.0.0.3:2183
`;

test('readHints reads the server lines of zoo.cfg, and which one is this machine', async () => {
  const config = `dataDir=/zk\nclientPort=2182\ninitLimit=5\nsyncLimit=2\n${SERVERS}`;
  const anywhere = await find({ 'zoo.cfg': config });
  assert.deepEqual(anywhere.addresses, ['zk1:2182?', 'zk2:2182?|10.0.0.2:2182?', '10.0.0.3:2183']);
  assert.deepEqual([...(anywhere.verifier?.voters ?? [])], [1, 2]);
  assert.equal(anywhere.ownId, null);
  const local = `clientPortAddress=127.0.0.1\n${config}`;
  const own = await find({ 'zoo.cfg': local, '/zk/myid': '1\n' });
  assert.deepEqual(own.addresses, ['127.0.0.1:2182', 'zk2:2182?|10.0.0.2:2182?', '10.0.0.3:2183']);
  assert.equal(own.ownId, 1);
  // A file of another machine can lie beside data of this one.
  assert.equal((await find({ 'zoo.cfg': config, '/zk/myid': 'x' })).ownId, null);
});

test('readHints reads the weights and groups of a dynamic configuration file', async () => {
  const dynamic = `server.1=a:1:2;2181\r\nserver.2=b:1:2;2182\r\ngroup.1=1:2\r\nweight.1=2\r\nversion=100000000`;
  const named = await find({ 'zoo.cfg.dynamic': dynamic }, 'zoo.cfg.dynamic');
  assert.deepEqual(named.addresses, ['a:2181', 'b:2182']);
  assert.equal(named.verifier?.weightOf(toServerId(1)), 2);
  const text = 'dataDir=/zk\ninitLimit=5\nsyncLimit=2\ndynamicConfigFile=/etc/zoo.cfg.dynamic\n';
  const pointed = await find({ 'zoo.cfg': text, '/etc/zoo.cfg.dynamic': dynamic });
  assert.deepEqual(pointed.addresses, ['a:2181', 'b:2182']);
});

test('readHints returns the own server when a configuration is standalone', async () => {
  const { addresses, ownId } = await find({ 'zoo.cfg': '\ufeffdataDir=/zk\r\nclientPort=2182' });
  assert.deepEqual([addresses, ownId], [['localhost:2182'], 0]);
});

test('readHints returns the secure port when the servers are asked with TLS', async () => {
  const secure = 'secureClientPort=2281\nssl.keyStore.location=server.p12\n';
  const config = `dataDir=/zk\nclientPort=2182\ninitLimit=5\nsyncLimit=2\n${secure}${SERVERS}`;
  const plain = await find({ 'zoo.cfg': config });
  assert.deepEqual(plain.addresses, ['zk1:2182?', 'zk2:2182?|10.0.0.2:2182?', '10.0.0.3:2183']);
  const withTls = await find({ 'zoo.cfg': config }, 'zoo.cfg', true);
  assert.deepEqual(withTls.addresses, [
    'zk1:2281?',
    'zk2:2281?|10.0.0.2:2281?',
    '10.0.0.3:2183?|10.0.0.3:2281?',
  ]);
  const alone = { 'zoo.cfg': `dataDir=/zk\n${secure}secureClientPortAddress=zk1\n` };
  assert.deepEqual((await find(alone, 'zoo.cfg', true)).addresses, ['zk1:2281']);
  await assert.rejects(find(alone), /has only a secureClientPort, .*; add --client-configuration/);
});

test('readHints explains what is missing when it cannot find the servers', async () => {
  await assert.rejects(find({}), /zoo.cfg does not exist; name zoo.cfg, or servers as in/);
  await assert.rejects(
    find({ 'a.cfg': 'server.1=zk1:2888:3888' }, 'a.cfg'),
    /a.cfg does not specify the client port of server.1; name the zoo.cfg with clientPort/,
  );
  await assert.rejects(find({ 'a.cfg': 'server.1=zk1' }, 'a.cfg'), /a.cfg: server.1=zk1 is not/);
});

test('readHints tells the id of a server that the stored members do not include', async () => {
  const lines = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888:participant;0.0.0.0:2181`);
  const committed = [...lines, 'version=200000001'];
  const files = {
    'zoo.cfg': `dataDir=/zk\ninitLimit=5\nsyncLimit=2\nreconfigEnabled=true\n${lines.join('\n')}`,
    '/zk/myid': '4\r\n',
  };
  const members = JSON.stringify({ format: 1, committed, proposed: null, firstAddresses: [] });
  const stored = { ...files, '/zk/version-2/members': members };
  assert.equal((await find(stored)).unlistedId, 4);
  assert.equal((await find({ ...stored, '/zk/myid': '3' })).unlistedId, undefined);
  // Without stored members, the file can be that of another machine.
  assert.equal((await find(files)).unlistedId, undefined);
});
