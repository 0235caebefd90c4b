import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { InvocationError } from '../../../../../cli/command/exit.ts';
import { newMember } from '../../../../../cli/ensemble/member/new-member.ts';
import {
  type NewServerFacts,
  type NewServerFiles,
  newServerFiles,
  scriptOf,
} from '../../../../../cli/ensemble/member/new-server-files.ts';
import { parseConfig } from '../../../../../config/config.ts';
import {
  type SettingValues,
  SHARED_SETTINGS,
  SUPER_DIGEST,
  sharedSettingsOf,
} from '../../../../../config/shared-settings.ts';
import { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../../election/membership/server-id.ts';
import { formatServerLine } from '../../../../../election/membership/server-line.ts';
import { fingerprintOf } from '../../../../support/fingerprint.ts';
import { needsPosix } from '../../../../support/platform.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

const CONFIG = QuorumConfig.parse(
  'server.1=zk1:2889:3889:participant;2182\nserver.3=zk3:2889:3889:participant;2182',
);

test('newMember completes an address with the ports of the other members and the next id', () => {
  const cases: readonly [operand: string, id: number | null, line: string][] = [
    ['zk4', null, '4=zk4:2889:3889:participant;0.0.0.0:2182'],
    ['zk4', 7, '7=zk4:2889:3889:participant;0.0.0.0:2182'],
    ['[::1]', null, '4=[::1]:2889:3889:participant;0.0.0.0:2182'],
    ['zk4:1:2', null, '4=zk4:1:2:participant;0.0.0.0:2182'],
    ['zk4:1:2:observer;zk4:3', null, '4=zk4:1:2:observer;zk4:3'],
    ['server.9=zk4:1:2;3', null, '9=zk4:1:2:participant;0.0.0.0:3'],
  ];
  for (const [operand, id, expected] of cases) {
    const line = newMember(operand, { id, config: CONFIG });
    assert.equal(`${line.id}=${formatServerLine(line)}`, expected, operand);
  }
  assert.throws(() => newMember('zk4:2181', { id: null, config: CONFIG }), InvocationError);
});

const SETTINGS = {
  tickTime: '500',
  initLimit: '20',
  syncLimit: '5',
  extendedTypesEnabled: 'true',
  skipACL: 'no',
};

function filesFor(operand: string, facts: Partial<NewServerFacts> = {}): NewServerFiles {
  const own = { ...newMember(operand, { id: null, config: CONFIG }), role: 'observer' as const };
  return newServerFiles(CONFIG, {
    own,
    witnesses: [],
    settings: SETTINGS,
    memberDirs: ['/data/zk'],
    dataDir: null,
    ...facts,
  });
}

test('newServerFiles has the shared settings, names the secrets, and has all server lines', () => {
  const settings = { ...SETTINGS, [SUPER_DIGEST]: '***' };
  assert.deepEqual(
    filesFor('zk4', { settings, witnesses: [toServerId(3)] })
      .zooCfg.split('\n')
      .slice(1),
    [
      `# To do: copy ${SUPER_DIGEST} from the zoo.cfg of a member`,
      'dataDir=/data/zk',
      'tickTime=500',
      'syncLimit=5',
      'extendedTypesEnabled=true',
      'reconfigEnabled=true',
      'initLimit=20',
      'witness=3',
      'server.1=zk1:2889:3889:participant;0.0.0.0:2182',
      'server.3=zk3:2889:3889:participant;0.0.0.0:2182',
      'server.4=zk4:2889:3889:observer;0.0.0.0:2182',
      '',
    ],
  );
  assert.match(
    filesFor('zk4', { settings: {} }).remarks[0] ?? '',
    /only to an administrator .* tickTime, initLimit/,
  );
});

test('with clickhouse.enabled, the file also says that extendedTypesEnabled is false', () => {
  const settings = { ...SETTINGS, extendedTypesEnabled: 'false' };
  assert.doesNotMatch(filesFor('zk4', { settings }).zooCfg, /extendedTypesEnabled/);
  const { zooCfg } = filesFor('zk4', { settings: { ...settings, 'clickhouse.enabled': 'true' } });
  assert.match(zooCfg, /^extendedTypesEnabled=false$[\s\S]*^clickhouse.enabled=true$/m);
});

test('a server with the written file has the value of its members for each shared setting', () => {
  const read = (text: string): SettingValues =>
    sharedSettingsOf(
      parseConfig(`clientPort=2181\n${text}`, { file: 'zoo.cfg', systemProperties: new Map() })
        .config,
    );
  const settings = read(
    `dataDir=/d tickTime=700 initLimit=7 syncLimit=3 extendedTypesEnabled=true reconfigEnabled=true emulate353TTLNodes=true
    znode.container.maxNeverUsedIntervalMs=9 enforceQuota=true jute.maxbuffer=5000000 jute.maxbuffer.extrasize=2000
    localSessionsEnabled=true localSessionsUpgradingEnabled=true skipACL=yes DigestAuthenticationProvider.enabled=false
    DigestAuthenticationProvider.digestAlg=SHA-256 enforce.auth.enabled=true enforce.auth.schemes=ip letAnySaslUserDoX=Zo\\u00eb
    kerberos.removeHostFromPrincipal=true kerberos.removeRealmFromPrincipal=true
    ensembleAuthName=b,a minSessionTimeout=3000 maxSessionTimeout=9000 standaloneEnabled=false witness=3 observerMasterPort=2191
    4lw.commands.whitelist=conf,ruok allowSaslFailedClients=true http.history=false http.console=readOnly http.ipAcls=true http.anonymous=true
    apacheSessionPasswords=true
    history.retainHours=2 history.authors=false IPAuthenticationProvider.usexforwardedfor=true
    admin.enableServer=false admin.snapshot.enabled=false admin.restore.enabled=false
    clickhouse.enabled=true digest.enabled=false closeSessionTxn.enabled=false maxChildrenReplyBytes=100000 ${CONFIG.text.replace(/version.*/, '')}`.replace(
      /\s+/g,
      '\n',
    ),
  );
  const unset = SHARED_SETTINGS.filter(
    ({ key, form, omitted }) => form === 'plain' && settings[key] === omitted,
  );
  // It would switch off the other keys of HTTP.
  assert.deepEqual(
    unset.map(({ key }) => key),
    ['http.enabled'],
  );
  assert.deepEqual(
    read(filesFor('zk4', { settings, witnesses: [toServerId(3)] }).zooCfg),
    settings,
  );
  const usual = read(filesFor('zk4', { settings: {} }).zooCfg);
  const others = SHARED_SETTINGS.filter(
    ({ key, omitted }) => omitted !== null && (usual[key] ?? omitted) !== omitted,
  );
  assert.deepEqual(
    others.map(({ key }) => key),
    ['reconfigEnabled'],
  );
});

test('a new member is told to allow backups exactly if the restricted members do', () => {
  const remarksWith = (line: string) => {
    const text = `dataDir=/d\nclientPort=2181\nadmin.enableServer=false\n${line}`;
    const { config } = parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() });
    return filesFor('zk4', { settings: sharedSettingsOf(config) }).remarks;
  };
  assert.deepEqual(remarksWith(''), []);
  assert.deepEqual(remarksWith('admin.snapshot.enabled=false'), []);
  assert.deepEqual(remarksWith('admin.snapshot.enabled=true'), [
    'copy admin.snapshot.enabled=true from the zoo.cfg of a member',
  ]);
});

test('on the host of a member, the new server gets a directory that no member has', () => {
  const { dataDir, fileName } = filesFor('ZK3:1:2;3', {
    memberDirs: ['/data/zk', '/data/okapi-4'],
  });
  assert.deepEqual([dataDir, fileName], ['/data/okapi-4-new', 'okapi-4.cfg']);
});

test('the pasted script writes into a directory with any name, and replaces nothing', {
  skip: needsPosix('sh'),
}, async (t) => {
  const temp = await makeTempDir('script');
  t.after(() => temp.remove());
  for (const [at, existing] of [null, 'zoo.cfg', 'myid', 'version-2'].entries()) {
    const cwd = path.join(temp.path, `${at}`);
    const dataDir = path.join(cwd, "Zoë's $(id) \\ disk\nEND\n");
    mkdirSync(dataDir, { recursive: true });
    if (existing !== null)
      writeFileSync(path.join(existing === 'zoo.cfg' ? cwd : dataDir, existing), '1');
    const before = await fingerprintOf(cwd);
    const files = filesFor('zk4', { dataDir });
    const script = ['okapi() { echo "$@"; }', ...scriptOf(files)].join('\n');
    const { status, stdout } = spawnSync('sh', ['-c', script], { cwd, encoding: 'utf8' });
    if (existing === null) {
      assert.deepEqual([status, stdout], [0, 'start ./zoo.cfg\n']);
      assert.equal(readFileSync(path.join(dataDir, 'myid'), 'utf8'), '4\n');
      assert.equal(readFileSync(path.join(cwd, 'zoo.cfg'), 'utf8'), files.zooCfg);
    } else {
      assert.deepEqual([status, stdout, await fingerprintOf(cwd)], [1, '', before]);
    }
  }
});

test('a new member of an ensemble with only TLS gets no port for plain text', () => {
  const config = QuorumConfig.parse('server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\n');
  const portOf = (operand: string, usesTls: boolean): number | undefined =>
    newMember(operand, { id: null, config, usesTls }).client?.port;
  assert.equal(portOf('zk3', true), undefined);
  assert.equal(portOf('zk3;2182', true), 2182);
  assert.equal(portOf('zk3', false), 2181);
});
