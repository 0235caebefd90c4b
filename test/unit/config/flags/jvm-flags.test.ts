import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../../config/config.ts';
import { Findings } from '../../../../config/config-error.ts';
import { findJvmFlags, flagsOfVariable } from '../../../../config/flags/jvm-flags.ts';

type Texts = Readonly<Record<string, string>>;

/** Returns the flags and the warnings for these files and variables. */
async function find(files: Texts, variables: Texts = {}, configFile = 'zoo.cfg') {
  const findings = new Findings();
  const ports = {
    readText: async (path: string) => files[path] ?? null,
    environmentVariable: (name: string) => variables[name],
  };
  const found = await findJvmFlags(configFile, ports, findings);
  // A question mark follows a flag that is not certain.
  const texts = found.map(
    ({ name, value, isCertain }) => `${name}=${value}${isCertain ? '' : '?'}`,
  );
  return { found, texts, warnings: findings.warnings.map(({ message }) => message) };
}

async function flagsOfFile(text: string) {
  return (await find({ 'java.env': text })).found;
}

test('findJvmFlags returns the flags that zkServer.sh passes to the server', async () => {
  const cases: readonly [text: string, flags: readonly string[]][] = [
    ['JVMFLAGS=-Djute.maxbuffer=4194304', ['jute.maxbuffer=4194304']],
    ['export JVMFLAGS="-Xmx1g -Djute.maxbuffer=0x9fffff $JVMFLAGS"', ['jute.maxbuffer=0x9fffff']],
    [
      '# heap\nSERVER_JVMFLAGS="-Xmx1g \\\n  -Dzookeeper.skipACL=yes"; export SERVER_JVMFLAGS\n',
      ['zookeeper.skipACL=yes'],
    ],
    [
      'JVMFLAGS=\'-Dzookeeper.snapCount=5\'\nJVMFLAGS="$JVMFLAGS -Djute.maxbuffer=7"',
      ['zookeeper.snapCount=5', 'jute.maxbuffer=7'],
    ],
    ['JVMFLAGS=-Djute.maxbuffer=5\nJVMFLAGS=-Xmx1g', []],
    ['JVMFLAGS="-Djute.maxbuffer=5 -Djute.maxbuffer=6"', ['jute.maxbuffer=6']],
    ['#JVMFLAGS=-Djute.maxbuffer=5', []],
    ['CLIENT_JVMFLAGS=-Djute.maxbuffer=5', []],
    // Apache's server reads neither of these names.
    ['JVMFLAGS="-DskipACL=yes -Dzookeeper.jute.maxbuffer=5 -Dzookeeper.tickTime=9"', []],
    ['JVMFLAGS="-Dzookeeper.log.file=x.log -Dcom.sun.management.jmxremote"', []],
    // Only a shell can evaluate these.
    ['JVMFLAGS="-Djute.maxbuffer=$MAX"', ['jute.maxbuffer=$MAX?']],
    ['if [ -z "$X" ]; then\n  JVMFLAGS="-Djute.maxbuffer=5"\nfi', ['jute.maxbuffer=5?']],
    ['add() { JVMFLAGS="$JVMFLAGS $1"; }\nadd -Djute.maxbuffer=5', ['jute.maxbuffer=5?']],
    // Commands beside an assignment do not change it.
    ['. /etc/default/zookeeper\nJVMFLAGS="-Djute.maxbuffer=5"', ['jute.maxbuffer=5']],
    ['MAX=5\r\nulimit -n 9\r\nJVMFLAGS="-Djute.maxbuffer=$MAX"\r\n', ['jute.maxbuffer=5']],
    [
      'JVMFLAGS=-Djute.maxbuffer=5\n[ -f x ] && JVMFLAGS+=" -Dzookeeper.snapCount=6"',
      ['jute.maxbuffer=5', 'zookeeper.snapCount=6?'],
    ],
    ['ZOO_DATADIR_AUTOCREATE_DISABLE=1', ['zookeeper.datadir.autocreate=false']],
  ];
  for (const [text, expected] of cases) {
    assert.deepEqual((await find({ 'java.env': text })).texts, expected, text);
  }
});

test('flagsOfVariable returns the flags of a variable of the environment', () => {
  assert.deepEqual(flagsOfVariable('JVMFLAGS', '-Xmx1g -Djute.maxbuffer=5'), [
    { name: 'jute.maxbuffer', value: '5', source: '$JVMFLAGS', isCertain: true },
  ]);
});

test('parseConfig uses a JVM flag when nothing else sets its key', async () => {
  const jvmFlags = await flagsOfFile(
    'JVMFLAGS="-Djute.maxbuffer=5000 -Dzookeeper.DigestAuthenticationProvider.superDigest=super:x="',
  );
  const parse = (lines: string, properties: readonly [string, string][] = []) =>
    parseConfig(`dataDir=/data\nclientPort=2181\n${lines}`, {
      file: 'zoo.cfg',
      systemProperties: new Map(properties),
      jvmFlags,
    });
  const taken = parse('');
  assert.equal(taken.config.juteMaxBufferBytes, 5000);
  assert.equal(taken.config.superDigest, 'super:x=');
  assert.deepEqual(
    taken.warnings.map(({ message }) => message),
    [
      'java.env: -Djute.maxbuffer=5000 is used, as by Apache ZooKeeper; write jute.maxbuffer=5000 to zoo.cfg to keep it when you remove the old service',
      'java.env: -Dzookeeper.DigestAuthenticationProvider.superDigest is used, as by Apache ZooKeeper; write DigestAuthenticationProvider.superDigest to zoo.cfg to keep it when you remove the old service',
    ],
  );
  assert.equal(parse('jute.maxbuffer=6000').config.juteMaxBufferBytes, 6000);
  assert.equal(parse('', [['jute.maxbuffer', '7000']]).config.juteMaxBufferBytes, 7000);
});

test('parseConfig asks for the value of a JVM flag when only a shell can evaluate it', async () => {
  const { config, warnings } = parseConfig('dataDir=/data\nclientPort=2181\n', {
    file: 'zoo.cfg',
    systemProperties: new Map(),
    jvmFlags: await flagsOfFile('JVMFLAGS="-Djute.maxbuffer=$MAX"'),
  });
  assert.equal(config.juteMaxBufferBytes, 0xf_ffff);
  assert.deepEqual(
    warnings.map(({ message }) => message),
    [
      'java.env: Apache ZooKeeper receives -Djute.maxbuffer=$MAX from a script, but this server does not; write jute.maxbuffer=<value> to zoo.cfg, or start with -Djute.maxbuffer=<value>',
    ],
  );
});

test('a protection in any variable takes effect or prevents the start', async () => {
  const flags = '-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest';
  const isEnforced = async (...sources: Parameters<typeof find>): Promise<boolean> => {
    const options = { file: 'zoo.cfg', systemProperties: new Map() };
    const jvmFlags = (await find(...sources)).found;
    return parseConfig('dataDir=/data\nclientPort=2181\n', { ...options, jvmFlags }).config
      .enforceAuth.enabled;
  };
  for (const name of ['JVMFLAGS', 'SERVER_JVMFLAGS', 'JAVA_TOOL_OPTIONS', '_JAVA_OPTIONS']) {
    assert.equal(await isEnforced({}, { [name]: flags }), true, name);
  }
  for (const quoted of [`"${flags}"`, flags.replace(/\S+/g, "'$&'")]) {
    assert.equal(await isEnforced({}, { JVMFLAGS: quoted }), true, quoted);
  }
  for (const name of ['KAFKA_OPTS', 'KAFKA_HEAP_OPTS', 'KAFKA_JMX_OPTS', 'EXTRA_ARGS']) {
    assert.equal(await isEnforced({}, { [name]: flags }, 'zookeeper.properties'), true, name);
    await assert.rejects(isEnforced({}, { [name]: flags }), { message: new RegExp(name) });
  }
  const scripts = [
    `[ -f x ] && JVMFLAGS="${flags}"`,
    `if x; then JVMFLAGS="${flags}"; else JVMFLAGS=-Dzookeeper.enforce.auth.enabled=false; fi`,
    `JAVA_OPTS="${flags}"`,
  ];
  for (const script of scripts) {
    const message = /^java\.env: .*; write enforce\.auth\.enabled=true to zoo\.cfg/;
    await assert.rejects(isEnforced({ 'java.env': script }), { message }, script);
  }
});

test('the scripts in ZOOCFGDIR count for a configuration file in another directory', async () => {
  const files = {
    '/conf/zookeeper-env.sh': 'JAAS=$ZOOCFGDIR/jaas.conf',
    '/conf/java.env': 'JVMFLAGS=-Djava.security.auth.login.config=$JAAS',
  };
  const expected = ['java.security.auth.login.config=/conf/jaas.conf'];
  assert.deepEqual((await find(files, { ZOOCFGDIR: '/conf' }, '/srv/zoo.cfg')).texts, expected);
  assert.deepEqual((await find(files, {}, '/conf/zoo.cfg')).texts, expected);
});

test('a script that is not read and a protection that no server reads are named', async () => {
  const { warnings } = await find(
    { 'java.env': 'source /etc/default/zookeeper' },
    { KAFKA_OPTS: '-Dzookeeper.requireClientAuthScheme=sasl -Dquorum.auth.enableSasl=false' },
  );
  assert.equal(warnings.length, 2);
  assert.match(warnings[0]!, /^java\.env: `source \/etc\/default\/zookeeper` is not run/);
  assert.match(
    warnings[1]!,
    /^\$KAFKA_OPTS: -Dzookeeper\.requireClientAuthScheme protects nothing/,
  );
});

test('a Java agent of the old service is reported, without its arguments', async () => {
  const flag = '-javaagent:/opt/jmx_prometheus_javaagent.jar=7071:secret';
  for (const { warnings } of [
    await find({ 'java.env': `export SERVER_JVMFLAGS="-Xmx1g ${flag}"` }),
    await find({}, { JVMFLAGS: `java ${flag} -cp a` }),
    await find({}, { KAFKA_OPTS: flag }, 'zookeeper.properties'),
  ]) {
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, /javaagent\.jar has no effect.*scrape \/metrics/);
  }
  const unused = `#JVMFLAGS=${flag}\nCLIENT_JVMFLAGS="${flag}"`;
  assert.deepEqual((await find({ 'java.env': unused })).warnings, []);
});
