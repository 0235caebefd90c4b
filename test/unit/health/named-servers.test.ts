import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstServer, oneServer } from '../../../cli/connect/one-server.ts';
import { type Address, addressText } from '../../../health/address.ts';
import type { ProbePorts } from '../../../health/ensemble-ports.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import { namedServers } from '../../../health/named-servers.ts';
import { linesOf, ModelNetwork } from '../cli/connect/members/model-network.ts';

const NAME = { host: 'all', port: 2181 };
const OWN = { host: 'zk1', port: 2181 };

/** Returns a network in which the addresses of both names lead to these hosts. */
function portsWith(kind: 'okapi' | 'apache', hosts: Record<string, string>): ProbePorts {
  const network = new ModelNetwork();
  network.add(kind, linesOf(1, 2, 3));
  const at = ({ host, port, address = '' }: Address) => ({ host: hosts[address] ?? host, port });
  return {
    usesTls: false,
    resolve: async (it) =>
      it === NAME || it === OWN ? Object.keys(hosts).map((address) => ({ ...it, address })) : [it],
    askWord: (address, word) => network.askWord(at(address), word),
    askSession: (address) => network.askSession(at(address)),
  };
}

for (const kind of ['okapi', 'apache'] as const) {
  test(`the name of an ensemble of ${kind} stands for each of its servers once`, async () => {
    const hosts = {
      '1.0.0.1': 'dead',
      '1.0.0.2': 'zk2',
      '1.0.0.3': 'zk3',
      '::2': 'zk2',
      '::3': 'x',
    };
    const ports = portsWith(kind, hosts);
    assert.deepEqual(
      (await namedServers([NAME], ports)).map(addressText),
      [1, 2, 3].map((id) => `all=1.0.0.${id}:2181`),
    );
    assert.equal((await learnEnsemble({ named: [NAME] }, ports)).members.length, 3);
    await assert.rejects(oneServer(NAME, ports), /all:2181 stands for several servers/);
    const warnings: string[] = [];
    const first = await firstServer(NAME, ports, (text) => void warnings.push(text));
    assert.equal(addressText(first), 'all=1.0.0.2:2181');
    assert.match(warnings.join(), /several servers; using all=1\.0\.0\.2/);
  });

  test(`a machine of ${kind} with several addresses is one server`, async () => {
    const find = (first: string, name = NAME) =>
      oneServer(name, portsWith(kind, { '1.0.0.1': first, '2.0.0.1': 'zk1' }));
    assert.equal(await find('zk1'), NAME);
    await assert.rejects(find('dead'), /several servers/);
    assert.deepEqual(await find('dead', OWN), { ...OWN, address: '2.0.0.1' });
  });
}
