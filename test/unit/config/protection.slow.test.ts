import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isSetByProperty } from '../../../config/apache-value.ts';
import { parseConfig } from '../../../config/config.ts';
import { Findings } from '../../../config/config-error.ts';
import { argumentsOf } from '../../../config/flags/flag-files.ts';
import { findJvmFlags } from '../../../config/flags/jvm-flags.ts';
import type { ConfigKey } from '../../../config/keys/key.ts';
import { findKey, KEYS, type KeyName } from '../../../config/keys/keys.ts';
import { parseProperties } from '../../../config/properties.ts';
import { asksForProtection } from '../../../config/protection.ts';
import { Settings } from '../../../config/settings.ts';

type Texts = Readonly<Record<string, string>>;
type SourceLocation = {
  readonly files?: Readonly<Record<string, string | Error>>;
  readonly env?: Texts;
};

const CONF = '/etc/zookeeper/conf';
const ENV = `${CONF}/java.env`;
const FILE = `${CONF}/zoo.cfg`;

/** Places from which Okapi takes a flag. */
const FOLLOWED: readonly ((flag: string) => SourceLocation)[] = [
  ...[
    'JVMFLAGS',
    'SERVER_JVMFLAGS',
    'JAVA_TOOL_OPTIONS',
    '_JAVA_OPTIONS',
    'JDK_JAVA_OPTIONS',
  ].flatMap((name) => [
    (flag: string) => ({ env: { [name]: `-Xmx1g ${flag}` } }),
    (flag: string) => ({ files: { [ENV]: `ulimit -n 9\r\nexport ${name}="${flag}"\r\n` } }),
  ]),
  (flag) => ({ files: { [`${CONF}/zookeeper-env.sh`]: `A='${flag}'\nJVMFLAGS="$A"` } }),
  (flag) => ({ files: { [ENV]: `export "JVMFLAGS=-Xmx1g ${flag}"` } }),
  (flag) => ({ env: { ZOOCFGDIR: '/x' }, files: { '/x/java.env': `JVMFLAGS=${flag}` } }),
  (flag) => ({ files: { [ENV]: 'JVMFLAGS=@/a', '/a': `# Flags\n-Xmx1g\n"${flag}"\n` } }),
  (flag) => ({ env: { JDK_JAVA_OPTIONS: '@/a' }, files: { '/a': flag } }),
  (flag) => ({ env: { JVMFLAGS: '@/a' }, files: { '/a': '-XX:VMOptionsFile=/b', '/b': flag } }),
  (flag) => ({ files: { [ENV]: '. /a\nJVMFLAGS="$A"', '/a': 'source /b', '/b': `A=${flag}` } }),
  (flag) => ({ files: { [ENV]: '. "$ZOOCFGDIR/a"', [`${CONF}/a`]: `JVMFLAGS=${flag}` } }),
  (flag) => ({
    env: { JVMFLAGS: flag.replace(/=.*/, '=false') },
    files: { [ENV]: `JVMFLAGS="$JVMFLAGS ${flag}"` },
  }),
];

/** Places in which a flag may or may not count for the server. */
const UNCERTAIN: readonly ((flag: string) => SourceLocation)[] = [
  (flag) => ({ env: { KAFKA_OPTS: flag } }),
  (flag) => ({ files: { [`${CONF}/environment`]: `JAVA_OPTS="${flag}"` } }),
  (flag) => ({ files: { '/etc/default/zookeeper': `JAVA_OPTS="${flag}"` } }),
  (flag) => ({ files: { '/etc/sysconfig/zookeeper': `JVMFLAGS=-Xmx1g ${flag}` } }),
  (flag) => ({ files: { [ENV]: `[ -f x ] && JVMFLAGS=${flag}` } }),
  (flag) => ({ files: { [ENV]: '[ -f /a ] && . /a', '/a': `JVMFLAGS=${flag}` } }),
  (flag) => ({
    files: { [ENV]: '. "$(dirname "$BASH_SOURCE")/a"', [`${CONF}/a`]: `JVMFLAGS=${flag}` },
  }),
  (flag) => ({ files: { [ENV]: 'for f in /*.sh; do . "$f"; done', '/a.sh': `JVMFLAGS=${flag}` } }),
  (flag) => ({ files: { [ENV]: 'JVMFLAGS=@$HERE/a', [`${CONF}/a`]: flag } }),
  (flag) => ({ files: { [ENV]: 'JVMFLAGS="$(cat /a)"', '/a': flag } }),
  (flag) => ({ files: { [ENV]: `A=(-Xmx1g ${flag})\nJVMFLAGS="\${A[*]}"` } }),
  (flag) => ({ files: { [ENV]: `eval 'JVMFLAGS=${flag}'` } }),
  (flag) => ({ files: { [ENV]: `add() { JVMFLAGS+=" $1"; }\nadd ${flag}` } }),
  (flag) => ({ files: { [ENV]: `CLIENT_JVMFLAGS=-Xmx1g; eval "A='a #b' JVMFLAGS=${flag}" # c` } }),
  (flag) => ({ files: { [`${CONF}/../bin/zkEnv.sh`]: `export SERVER_JVMFLAGS="${flag}"` } }),
  (flag) => ({ files: { [`${CONF}/../bin/zkServer.sh`]: `nohup "$JAVA" "${flag}" \\\n -cp x` } }),
  (flag) => ({ env: { JVMFLAGS: flag.replace(/=/, 'x=') } }),
];

const PROTECTING = KEYS.filter(({ protects = false }) => protects !== false);

/** Returns a name and a value with which a key asks for its protection; null if none does. */
function requestOf(key: ConfigKey): readonly [name: string, value: string] | null {
  const { type } = key;
  const values = type.kind === 'choice' ? type.values : type.kind === 'text' ? ['a'] : [];
  const others = type.kind === 'boolean' ? ['true', 'false'] : ['7'];
  const value = [...values, ...others].find((it) => asksForProtection(key, it));
  const name = key.name.replace(/[N*]$/, '1');
  return value === undefined || findKey(name) !== key ? null : [name, value];
}

async function flagsAt({ files = {}, env = {} }: SourceLocation) {
  const flagFindings = new Findings();
  const readText = async (path: string) => {
    const text = files[path];
    if (text instanceof Error) throw text;
    return text ?? null;
  };
  const listDirectory = async (folder: string) =>
    Object.keys(files).map((it) => ({ name: it.slice(folder.length), kind: 'file' as const }));
  const ports = {
    disk: { listDirectory },
    readText,
    environmentVariable: (name: string) => env[name],
  };
  return { jvmFlags: await findJvmFlags(FILE, ports, flagFindings), flagFindings };
}

/** Returns the value that a key receives, and the errors; its feature is switched on. */
async function outcomeOf(key: ConfigKey, name: string, place: SourceLocation, line = '') {
  const feature = key.onlyWith?.includes('admin.serverPort')
    ? ['admin.serverPort', '8080']
    : key.onlyWith?.map((it) => requestOf(findKey(it)!)).find(Boolean);
  const { properties } = parseProperties(
    `standaloneEnabled=false\n${feature?.join('=') ?? ''}\n${line}`,
  );
  const findings = new Findings();
  const { jvmFlags } = await flagsAt(place);
  const sources = { file: FILE, properties, systemProperties: new Map(), jvmFlags };
  const value = new Settings(sources, findings).get(name as KeyName)?.text;
  return { value, errors: findings.take(() => true).map(({ message }) => message) };
}

test('each protection takes effect or prevents the start, from every place', async () => {
  let count = 0;
  for (const key of PROTECTING) {
    const [name, value] = requestOf(key) ?? [];
    if (name === undefined) continue;
    count += 1;
    const property = key.jvmOnly === true ? name : `zookeeper.${name}`;
    assert.equal((await outcomeOf(key, name, {}, `${name}=${value}`)).value, value, name);
    for (const placeOf of [...FOLLOWED, ...UNCERTAIN]) {
      const place = placeOf(`-D${property}=${value}`);
      const outcome = await outcomeOf(key, name, place);
      const what = JSON.stringify(place);
      // The last place misspells the name, which can then be that of another key.
      const other = findKey(`${name}x`);
      if (placeOf === UNCERTAIN.at(-1) && other !== undefined) continue;
      if (FOLLOWED.includes(placeOf) && isSetByProperty(key, property)) {
        assert.equal(outcome.value, value, what);
      } else assert.ok(outcome.errors.join().includes(name), what);
    }
  }
  assert.ok(count >= 40, `${count} keys`);
});

test('a protecting switch with a value that Java reads as false prevents the start', async () => {
  for (const key of PROTECTING.filter((it) => it.type.kind === 'boolean' && it.protects === true)) {
    for (const value of ['yes', '1', 'on', 'true # always', '"true"', 'ture']) {
      const { errors } = await outcomeOf(key, key.name, {}, `${key.name}=${value}`);
      assert.match(errors.join(), /is not accepted/, `${key.name}=${value}`);
    }
  }
});

const parse = async (lines: string, place: SourceLocation = {}) =>
  parseConfig(`dataDir=/data\nclientPort=2181\n${lines}`, {
    file: FILE,
    systemProperties: new Map(),
    ...(await flagsAt(place)),
  });

test('a protection that cannot take effect prevents the start', async () => {
  const denied = Object.assign(new Error('permission denied'), { code: 'EACCES' });
  const cases: readonly [lines: string, place: SourceLocation, message: RegExp][] = [
    ['audit.enabled=true', {}, /did you mean audit\.enable\?/],
    ['sessionRequireClientSaslAuth=true', {}, /did you mean sessionRequireClientSASLAuth\?/],
    ['authprovider.1=a.B', {}, /did you mean authProvider\.1\?/],
    ['admin.serverPort=8080\nadmin.enableserver=false', {}, /did you mean admin\.enableServer\?/],
    ['admin.enableServer=true\nadmin.serverAdress=::1', {}, /did you mean admin\.serverAddress\?/],
    ['secureClientPortAddress=10.0.0.1', {}, /secureClientPort is missing/],
    ['authProvider.1=com.example.Own', {}, /it is an unknown class/],
    ['authProvider.1=SaslAuthenticationProvider', {}, /write .*auth\.SASLAuthenticationProvider/],
    ['audit.enable=true\naudit.impl.class=com.example.Own', {}, /cannot load this class/],
    ['metricsProvider.ssl.keyStore.password=s3cret', {}, /password: TLS for the metrics/],
    ['', { env: { JVMFLAGS: '-Dzookeeper.audit.enable' } }, /audit\.enable= is not accepted/],
    ['', { env: { JVMFLAGS: '-Daudit.enable=true' } }, /protects nothing/],
    ['', { files: { [ENV]: denied } }, /java\.env: cannot read the JVM flags/],
    ['', { files: { [ENV]: '. /a', '/a': denied } }, /^\/a: cannot read the JVM flags/],
    ['', { env: { JVMFLAGS: '@/a' }, files: { '/a': denied } }, /^\/a: cannot read/],
  ];
  for (const [lines, place, message] of cases)
    await assert.rejects(parse(lines, place), { message });
});

test('a configuration that asks for no protection, or has it, starts', async () => {
  const inDoubt = (flag: string): SourceLocation => ({ files: { [ENV]: `x && JVMFLAGS=${flag}` } });
  const cases: readonly [lines: string, place?: SourceLocation][] = [
    ['audit.enable=no\nadmin.forceHttps=0\nadmin.needClientAuth='],
    ['audit.enabled=false\nrequireClientAuthScheme=sasl\n//audit.enable=true'],
    ['audit.enable=true\naudit.enabled=true'],
    ['ssl.keystore.location=/k\nssl.hostnameVerification=yes\nfips-mode=yes'],
    ['audit.impl.class=com.example.Own'],
    ['audit.enable=true\naudit.impl.class=org.apache.zookeeper.audit.Slf4jAuditLogger'],
    ['audit.enable=false', inDoubt('-Dzookeeper.audit.enable=true')],
    ['', inDoubt('-Dzookeeper.audit.enable=false')],
    ['', inDoubt('-Dzookeeper.superUser=bob')],
    ['', inDoubt('-Dzookeeper.admin.enableServer=false')],
    ['', inDoubt('-Dzookeeper.client.certReload=true')],
    ['', inDoubt('-Djava.security.properties=/s')],
    ['', inDoubt('-Dcom.sun.net.ssl.checkRevocation=true')],
    ['', { env: { JAVA_TOOL_OPTIONS: '-Dhttps.enabled=false -Dhttp2.enabled=false' } }],
    ['', { files: { [ENV]: 'JVMFLAGS="$(x)" # -Dzookeeper.audit.enable=true' } }],
    ['', { files: { [ENV]: 'JVMFLAGS=$A\nCLIENT_JVMFLAGS="\n -Dzookeeper.audit.enable=true"' } }],
    ['', { files: { [`${CONF}/../bin/zkServer.sh`]: ' echo "\\\n -Dzookeeper.audit.enable=1"' } }],
    ['', { files: { [`${CONF}/../bin/zkEnv.sh`]: '# -Dzookeeper.audit.enable=true' } }],
    ['', inDoubt('-Djavax.net.ssl.trustStore=/t')],
    ['', inDoubt('-Dzookeeper.ssl.keyStore.location=/k')],
    ['', { env: { KAFKA_OPTS: '-Djava.security.auth.login.config=/broker.conf' } }],
    ['', { files: { [ENV]: `. ${ENV}\n. /missing\n. /dev/stdin\nJVMFLAGS="@/none $(x)"` } }],
  ];
  for (const [lines, place] of cases) await parse(lines, place);
});

test('argumentsOf splits a file as the java command does', () => {
  const text = '-Da=1 # -Db=2\r\n"-Dc=x y"\t-Dd=\'#\'\n"-De=C:\\\\k\\\n   1"';
  assert.deepEqual(argumentsOf(text), ['-Da=1', '-Dc=x y', '-Dd=#', '-De=C:\\k1']);
});

test('argumentsOf splits 300 random lists of quoted arguments into those arguments', () => {
  let seed = 1;
  const below = (limit: number): number => {
    seed = (seed * 48_271) % 0x7fff_ffff;
    return seed % limit;
  };
  const letters = 'a-D= #"\'\\@';
  for (let round = 0; round < 300; round++) {
    const words = Array.from({ length: below(5) }, () =>
      Array.from({ length: 1 + below(8) }, () => letters[below(letters.length)]).join(''),
    );
    const text = words.map((word) => `"${word.replace(/["\\]/g, '\\$&')}"`).join(' # x\n');
    assert.deepEqual(argumentsOf(text), words, text);
  }
});

test('a lost protection between members is a warning only if the server is standalone', async () => {
  const isRefused = async (flag: string, lines: string, membersFile: object | null = null) => {
    const findings = new Findings();
    const { jvmFlags } = await flagsAt({ env: { JVMFLAGS: `-D${flag}=true` } });
    const { properties } = parseProperties(`server.1=a:1:2\n${lines}`);
    new Settings(
      { file: FILE, properties, systemProperties: new Map(), jvmFlags, membersFile },
      findings,
    );
    return findings.take(() => true).length > 0;
  };
  for (const flag of ['quorum.auth.enableSasl', 'quorum.auth.serverRequireSasl', 'sslQuorum']) {
    assert.equal(await isRefused(flag, 'standaloneEnabled=true'), false, flag);
    assert.equal(await isRefused(flag, '', {}), true, flag);
    for (const line of ['server.2=b:1:2', 'standaloneEnabled=false', 'dynamicConfigFile=x']) {
      assert.equal(await isRefused(flag, line), true, `${flag} ${line}`);
    }
  }
});
