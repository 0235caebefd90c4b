/** The address for clients in the own server line, which reconfig can change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig, withMyid } from '../../../../../config/config.ts';
import { writeReconfigRequest } from '../../../../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE } from '../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { createPeer } from '../../../../../server/create-peer.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { SimDisk } from '../../../../sim/disk.ts';
import { SimLog, SYSTEM_FACTS } from '../../../../sim/in-process-server.ts';
import { SimNetwork } from '../../../../sim/network.ts';
import { NetworkClient } from '../../../../sim/network-client.ts';
import { SimPeerNetwork } from '../../../../sim/peer-network.ts';
import { SIM_GZIP } from '../../../../sim/sim-gzip.ts';
import { Random } from '../../../../support/random.ts';

const LINE = 'server.1=zk1:2888:3888';
const SETTINGS = `dataDir=/data
initLimit=10
syncLimit=5
reconfigEnabled=true
standaloneEnabled=false
skipACL=yes
ssl.keyStore.location=/own.pem
ssl.trustStore.location=/ca.pem
`;

/** Starts an ensemble of one server, and changes its client address. Returns the moves. */
async function movesOf(first: string, changes: readonly string[]): Promise<unknown[]> {
  const options = { file: 'zoo.cfg', systemProperties: new Map() };
  const read = withMyid(parseConfig(`${SETTINGS}${LINE};${first}`, options).config, '1');
  const config = { ...read, file: null, preAllocBytes: 0 };
  const clock = new SimClock();
  const random = new Random(1);
  const disk = new SimDisk({ random });
  const moves: unknown[] = [];
  const { peer } = await disk.run(
    createPeer(
      { config, version: '0.0.0', hashSeed: 1 },
      {
        clock,
        disk,
        checkpoints: null,
        gzip: SIM_GZIP,
        log: new SimLog(),
        random: () => random.fraction(),
        newNonce: () => '',
        network: new SimPeerNetwork({ clock, random, latencyMs: [0, 0] }).startHost('zk1'),
        memory: null,
        system: SYSTEM_FACTS,
        environment: () => [],
        audit: null,
        onFatal: (error) => assert.fail(error),
        onClientAddress: (kind, address) =>
          moves.push(kind === 'plain' ? address : { tls: address }),
      },
    ),
  );
  const network = new SimNetwork((transport) => peer.accept(transport));
  const settle = (): void => {
    while (clock.fireTimers() || network.step() || disk.step() || clock.endTurn());
  };
  const run = async (): Promise<void> => {
    for (let turn = 0; turn < 100; turn += 1) {
      clock.pass(10);
      settle();
      await new Promise(setImmediate);
    }
  };
  peer.start();
  await run();
  assert.equal(peer.mode, 'leader');
  const client = new NetworkClient(network.connect(), settle);
  client.handshake();
  for (const change of changes) {
    const request = {
      joiningServers: `${LINE};${change}`,
      leavingServers: null,
      newMembers: null,
      curConfigId: INT64_MINUS_ONE,
    };
    client.send({ op: OpCode.reconfig, write: (w) => writeReconfigRequest(w, request) });
    await run();
  }
  return moves;
}

test('a member moves its client port once for each change of its address', async () => {
  assert.deepEqual(await movesOf('2181', ['2182', '2182', '10.0.0.1:2182', '0.0.0.0:2182']), [
    { host: null, port: 2182 },
    { host: '10.0.0.1', port: 2182 },
    { host: null, port: 2182 },
  ]);
});

test('a member keeps its client port through an election and a change of nothing', async () => {
  assert.deepEqual(await movesOf('10.0.0.1:2181', ['10.0.0.1:2181']), []);
});

test('a reconfig opens, moves and closes the ports that a line names', async () => {
  const at = (port: number) => ({ host: null, port });
  assert.deepEqual(await movesOf('2181', ['2181;2281', '2181;2282', '2181', ';2181']), [
    { tls: at(2281) },
    { tls: at(2282) },
    { tls: null },
    null,
    { tls: at(2181) },
  ]);
  assert.deepEqual(await movesOf(';2281', ['2281']), [{ tls: null }, at(2281)]);
});

test('a reconfig neither opens plaintext beside secureClientPort, nor closes a clientPort', async () => {
  assert.deepEqual(await movesOf('\nsecureClientPort=2281', ['2181']), []);
  assert.deepEqual(await movesOf('\nclientPort=2181', [';2281']), [
    { tls: { host: null, port: 2281 } },
  ]);
});
