/**
 * Configurations that images, charts and operators for ZooKeeper write. These files remain when
 * Okapi replaces the server.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Config, parseConfig, withMyid } from '../../../config/config.ts';

type Published = {
  readonly name: string;
  readonly lines: readonly string[];
  readonly dynamicLines?: readonly string[];
  readonly myid?: string;
  /** Keys with a warning. */
  readonly warnings: readonly string[];
  readonly effect: (config: Config) => unknown;
  readonly value: unknown;
};

const MEMBER = ['dataDir=/data', 'tickTime=2000', 'initLimit=5', 'syncLimit=2'];
const PROMETHEUS =
  'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';

const PUBLISHED: readonly Published[] = [
  {
    name: 'the official image, alone',
    lines: [
      ...MEMBER,
      'dataLogDir=/datalog',
      'autopurge.purgeInterval=0',
      'standaloneEnabled=true',
      'admin.enableServer=true',
      'server.1=localhost:2888:3888;2181',
    ],
    warnings: [],
    effect: ({ clientPort, ensemble }) => [clientPort, ensemble],
    value: [2181, null],
  },
  {
    name: 'the official image, one of three, whose own line has every address',
    lines: [
      ...MEMBER,
      'server.1=0.0.0.0:2888:3888;2181',
      'server.2=zoo2:2888:3888;2181',
      'server.3=zoo3:2888:3888;2181',
    ],
    myid: '1',
    warnings: [],
    effect: ({ clientPort, ensemble }) => [clientPort, ensemble?.quorum.voters.size],
    value: [2181, 3],
  },
  {
    name: 'a manifest with an invalid skipACL',
    lines: [
      ...MEMBER,
      'clientPort=2181',
      'maxTimeToWaitForEpoch=2000',
      'maxSessionTimeout=60000000',
      'leaderServes=yes',
      'standaloneEnabled=false',
      '4lw.commands.whitelist=*',
      'skipACL=true',
      'server.1=zk-0.zks:2888:3888',
    ],
    myid: '1',
    warnings: ['maxTimeToWaitForEpoch', 'skipACL'],
    effect: ({ skipAcl }) => skipAcl,
    value: false,
  },
  {
    name: 'an operator that reconfigures its ensemble',
    lines: [
      ...MEMBER,
      '4lw.commands.whitelist=cons, envi, conf, crst, srvr, stat, mntr, ruok',
      'standaloneEnabled=false',
      'reconfigEnabled=true',
      'skipACL=yes',
      PROMETHEUS,
      'dynamicConfigFile=/data/zoo.cfg.dynamic',
    ],
    dynamicLines: ['server.1=zk-0.zk:2888:3888:participant;0.0.0.0:2181'],
    myid: '1',
    warnings: ['skipACL'],
    effect: ({ skipAcl, clientPort }) => [skipAcl, clientPort],
    value: [true, 2181],
  },
  {
    name: 'a chart that counts its servers from 0',
    lines: [
      ...MEMBER,
      'clientPort=2181',
      'server.0=zk-0:2888:3888;2181',
      'server.1=zk-1:2888:3888;2181',
      'server.2=zk-2:2888:3888;2181',
    ],
    myid: '0',
    warnings: [],
    effect: ({ serverId }) => serverId,
    value: 0,
  },
  {
    name: 'server lines with colons',
    lines: [
      ...MEMBER,
      'clientPort = 2181',
      'peerType=observer',
      'server.1:zk1:2888:3888:observer',
      'server.2:zk2:2888:3888',
      'server.3:zk3:2888:3888',
    ],
    myid: '1',
    warnings: [],
    effect: ({ servers }) => servers.map(({ role }) => role),
    value: ['observer', 'participant', 'participant'],
  },
  {
    name: 'SASL as it was configured for years',
    lines: [
      'dataDir=/data',
      'clientPort=2181',
      'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      'requireClientAuthScheme=sasl',
      'jaasLoginRenew=3600000',
    ],
    warnings: ['authProvider.1'],
    effect: ({ clientPort }) => clientPort,
    value: 2181,
  },
];

for (const { name, lines, dynamicLines, myid, warnings, effect, value } of PUBLISHED) {
  test(`parseConfig accepts the file of ${name}`, () => {
    const parsed = parseConfig(lines.join('\n'), {
      file: 'zoo.cfg',
      systemProperties: new Map(),
      dynamicText: dynamicLines?.join('\n') ?? null,
    });
    assert.deepEqual(
      parsed.warnings.map(({ key }) => key),
      warnings,
    );
    assert.deepEqual(effect(withMyid(parsed.config, myid ?? null)), value);
  });
}
