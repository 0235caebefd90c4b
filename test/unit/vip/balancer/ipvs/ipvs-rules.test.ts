import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { ipvsRules, parseIpvsRules } from '../../../../../vip/balancer/ipvs/ipvs-rules.ts';
import { nftDifferences } from '../../../../../vip/balancer/nft/nft-differences.ts';
import { serviceOf } from '../../../../../vip/balancer/service-monitor.ts';
import type { VirtualServer } from '../../../../../vip/config/model.ts';
import { loadText } from '../../../../support/config-files.ts';
import { inRepository } from '../../../../support/repository.ts';

const VECTORS = inRepository('test/support/vectors/keepalived');
const read = (name: string): string => readFileSync(path.join(VECTORS, name), 'utf8');

function rulesOf(servers: readonly VirtualServer[]): ReturnType<typeof ipvsRules> {
  const alive = ({ realServers }: VirtualServer) =>
    realServers.map((it) => ({ ...it, isAlive: true }));
  return ipvsRules(servers.map((it) => serviceOf(it, alive(it), true)));
}

test('schedulers, flags, tunnels and marks give the table that keepalived has', async () => {
  const { config, diagnostics } = await loadText(read('ipvs-options.cfg'));
  assert.deepEqual(diagnostics, []);
  assert.deepEqual(rulesOf(config.virtualServers), parseIpvsRules(read('ipvs-options.txt')));
});

test('what nftables cannot do is named', async () => {
  const { config } = await loadText(read('ipvs-options.cfg'));
  const text = config.virtualServers
    .flatMap(nftDifferences)
    .map((it) => it.text)
    .join('\n');
  for (const part of [
    ...['mh works as sh', 'sed works as wrr', 'TUN type gue port 6080 remcsum needs IPVS'],
    ...['ops has no effect', 'persistence_granularity has no', 'persistence_engine has no'],
  ]) {
    assert.ok(text.includes(part), part);
  }
});

test('a group has a service for each address and mark, and notifies once', async () => {
  const { config, diagnostics } = await loadText(`virtual_server_group web {
      10.0.0.5-6 443
      10.0.0.5 80
      fwmark 9
      10.0.0.9-1 80
    }
    virtual_server group web {
      lb_kind DR
      protocol TCP
      mh-port
      real_server 10.0.1.1 80 {
        lvs_method TUN type gue
        notify_up /bin/true
      }
    }`);
  assert.deepEqual(
    diagnostics.map(({ place }) => place?.line),
    [5, 10, 12],
  );
  const rules = [...rulesOf(config.virtualServers)];
  assert.deepEqual(
    rules.map(([key, { servers }]) => `${key} ${[...servers.keys()]}`),
    [
      '-t 10.0.0.5:443 -r 10.0.1.1:443',
      '-t 10.0.0.6:443 -r 10.0.1.1:443',
      '-t 10.0.0.5:80 -r 10.0.1.1:80',
      '-f 9 -r 10.0.1.1:0',
    ],
  );
  const notifying = config.virtualServers.filter((it) => it.realServers[0]!.notifyUp !== null);
  assert.equal(notifying.length, 1);
});
