import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../config/config.ts';
import { KEYS, type KnownKey } from '../../../config/keys/keys.ts';
import { RunningConfig } from '../../../config/running-config.ts';
import { Random } from '../../support/random.ts';

const BASE = 'dataDir=/data\nclientPort=2181\n';
const LINES = 'server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n';
const MEMBER = `${BASE}initLimit=10\nsyncLimit=5\n`;

function parse(text: string, live?: string) {
  const liveFile = live === undefined ? {} : { liveFile: { file: 'live.cfg', text: live } };
  return parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map(), ...liveFile });
}

function start(text: string) {
  const parsed = parse(text);
  const running = new RunningConfig(parsed);
  return {
    config: parsed.config,
    reload: (next: string) => running.plan(parse(next)).apply(),
    changes: (next: string) =>
      running.plan(parse(next)).changes.map(({ name, from, to }) => `${name}: ${from} -> ${to}`),
  };
}

function randomValue({ name, type }: KnownKey, random: Random): string {
  if (name === '4lw.commands.whitelist') return random.pick(['*', 'cons', 'ruok, conf', '']);
  if (type.kind === 'boolean') return random.pick(['true', 'false']);
  if (type.kind === 'choice') return random.pick(type.values);
  if (type.kind === 'decimal') return `${random.below(100) / 100}`;
  return type.kind === 'integer' ? `${random.between(6000, 90_000)}` : `name${random.below(3)}`;
}

test('any series of reloads ends with the configuration of a start, in the same objects', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new Random(seed);
    const fixed = random.pick([BASE, MEMBER + LINES, `${BASE}clickhouse.enabled=true\n`]);
    const { config, reload, changes } = start(fixed);
    const parts = () => [config.http, config.ensemble, config.connectionThrottle, config.multiRead];
    const before = parts();
    for (let step = 0; step < 5; step++) {
      const keys = KEYS.filter(({ reloads }) => reloads && random.chance(40));
      const text = fixed + keys.map((it) => `${it.name}=${randomValue(it, random)}\n`).join('');
      reload(text);
      const { earlierMaxSessionTimeoutMs: _, ...rest } = config;
      assert.deepEqual(rest, parse(text).config, `seed ${seed}`);
      assert.deepEqual(changes(text), []);
    }
    for (const [at, part] of parts().entries()) assert.equal(part, before[at]);
  }
});

test('a key that needs a restart changes nothing, not even what is derived from it', () => {
  const { config, reload, changes } = start(`${BASE}maxSessionTimeout=7000`);
  const text = `${BASE}tickTime=100\nskipACL=yes\nhttp.enabled=false\nclickhouse.enabled=true\n`;
  reload(text);
  assert.deepEqual(config, parse(BASE).config);
  assert.deepEqual(changes(text), [
    'tickTime: null -> 100',
    'skipACL: null -> true',
    'http.enabled: null -> false',
    'clickhouse.enabled: null -> true',
  ]);
});

test('a value that conflicts with one that needs a restart waits, and the others do not', () => {
  const { config, reload } = start(BASE);
  const text = `${BASE}maxCnxns=1\nminSessionTimeout=100\nmaxSessionTimeout=200`;
  const plan = new RunningConfig(parse(BASE)).plan(parse(text));
  assert.deepEqual(
    plan.changes.map(({ needsRestart }) => needsRestart),
    [false, true, true],
  );
  reload(text);
  assert.deepEqual([config.maxCnxns, config.maxSessionTimeoutMs], [1, 60_000]);
});

test('only a difference in effect counts as a change, and no secret is shown', () => {
  const digest = 'DigestAuthenticationProvider.superDigest';
  const { changes } = start(`${BASE}enforceQuota=true\nrequestThrottleLimit=5\n${digest}=a:b=`);
  const same = `# new\nrequest_throttle_max_requests = 5\nzookeeper.enforceQuota=TRUE\n${BASE}`;
  assert.deepEqual(changes(`${same}maxCnxns=0\njmx.port=1\nunknown=1\n${digest}=a:b=`), []);
  assert.deepEqual(changes(`${same}${digest}=a:c=\nadmin.snapshot.enabled=true`), [
    `${digest}: *** -> ***`,
    'admin.snapshot.enabled: null -> true',
  ]);
});

test('the lines that a reconfig rewrites are a change only without reconfigEnabled', () => {
  const moved = LINES.replaceAll('3888', '3888;2181');
  const edited = MEMBER.replace('clientPort=2181\n', '') + moved;
  assert.equal(start(MEMBER + LINES).changes(edited).length, 4);
  const { changes } = start(`${MEMBER}${LINES}reconfigEnabled=true`);
  assert.deepEqual(changes(`${edited}reconfigEnabled=true`), []);
  const otherPort = `${MEMBER.replace('2181', '2182')}${LINES}reconfigEnabled=true`;
  assert.deepEqual(changes(otherPort), ['clientPort: 2181 -> 2182']);
});

test('liveConfigFile replaces keys that reload without a warning, and refuses other keys', () => {
  const { config, warnings } = parse(`${BASE}maxClientCnxns=60`, 'maxClientCnxns=5');
  assert.deepEqual([config.maxClientCnxns, warnings], [5, []]);
  assert.throws(() => parse(BASE, '\ntickTime=1'), {
    message: /^live\.cfg:2: tickTime is not accepted in liveConfigFile: it needs a restart/,
  });
});
