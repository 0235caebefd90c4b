import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Config, ConfigError, parseConfig } from '../../../config/config.ts';

const MINIMAL = 'dataDir=/data\nclientPort=2181\n';
const MEMBER = 'initLimit=10\nsyncLimit=5\nserver.1=a:2888:3888\nserver.2=b:2888:3888\n';

function parse(lines: string): { readonly config: Config; readonly warnings: readonly string[] } {
  const options = { file: 'zoo.cfg', systemProperties: new Map<string, string>() };
  const { config, warnings } = parseConfig(MINIMAL + lines, options);
  return { config, warnings: warnings.map(({ message }) => message) };
}

/** Values that Apache ZooKeeper 3.9.5 uses for undocumented input. */
const ACCEPTED: readonly [line: string, effect: (config: Config) => unknown, value: unknown][] = [
  // Compared with one word, in lower case.
  ['skipACL=true', ({ skipAcl }) => skipAcl, false],
  ['skipACL=YES', ({ skipAcl }) => skipAcl, false],
  ['skipACL=1', ({ skipAcl }) => skipAcl, false],
  ['forceSync=false', ({ forceSync }) => forceSync, true],
  ['forceSync=NO', ({ forceSync }) => forceSync, true],
  [`${MEMBER}leaderServes=false`, ({ ensemble }) => ensemble?.leaderServes, true],
  // Boolean.getBoolean and parseBoolean: everything but `true` is false.
  ['digest.enabled=1', ({ digestEnabled }) => digestEnabled, false],
  ['digest.enabled=yes', ({ digestEnabled }) => digestEnabled, false],
  ['extendedTypesEnabled=yes', ({ extendedTypesEnabled }) => extendedTypesEnabled, false],
  ['enforceQuota=on', ({ enforceQuota }) => enforceQuota, false],
  ['datadir.autocreate=no', ({ datadirAutocreate }) => datadirAutocreate, false],
  ['snapshot.trust.empty=', ({ trustEmptySnapshot }) => trustEmptySnapshot, false],
  // Integer.getInteger: the default for everything that is no number of 32 bits; a leading zero is
  // octal.
  ['snapCount=100,000', ({ snapCount }) => snapCount, 100_000],
  ['snapCount=50k', ({ snapCount }) => snapCount, 100_000],
  ['snapCount=', ({ snapCount }) => snapCount, 100_000],
  ['snapCount=010000', ({ snapCount }) => snapCount, 4096],
  ['snapCount=09', ({ snapCount }) => snapCount, 100_000],
  ['jute.maxbuffer=4M', ({ juteMaxBufferBytes }) => juteMaxBufferBytes, 0xf_ffff],
  ['globalOutstandingLimit=9999999999', (config) => config.globalOutstandingLimit, 1000],
  [`${MEMBER}electionPortBindRetry=-1`, (it) => it.ensemble?.electionPortBindRetryCount, 3],
  // Parsed as decimal numbers, with the default for everything else.
  ['preAllocSize=010', ({ preAllocBytes }) => preAllocBytes, 10 * 1024],
  ['preAllocSize=64M', ({ preAllocBytes }) => preAllocBytes, 64 * 1024 * 1024],
  [`${MEMBER}snapshotSizeFactor=2`, ({ ensemble }) => ensemble?.snapshotSizeFactor, 0.33],
  ['snapshot.compression.method=zip', ({ snapshotCompression }) => snapshotCompression, 'none'],
  // The parser of zoo.cfg itself reads decimal numbers with leading zeros.
  ['tickTime=02000', ({ tickTimeMs }) => tickTimeMs, 2000],
];

test('parseConfig uses the same value as Apache ZooKeeper when a value is invalid', () => {
  for (const [lines, effect, value] of ACCEPTED) {
    const { config, warnings } = parse(lines);
    assert.equal(effect(config), value, lines);
    const line = lines.split('\n').at(-1)!;
    const told = warnings.filter((warning) => warning.includes(`${line} is not accepted, and `));
    assert.equal(told.length, 1, `${line}: ${warnings.join('\n')}`);
    assert.match(told[0]!, / (is used|it is ignored), as by Apache ZooKeeper; write /);
  }
});

/** Values without a warning, because they have only one possible meaning. */
const QUIET: readonly string[] = [
  'observerMasterPort=-1',
  'initLimit=0',
  'flushDelay=0',
  'tickTime=+2000',
];

test('parseConfig accepts a value that only an ensemble rejects when the server is standalone', () => {
  for (const line of QUIET) assert.deepEqual(parse(line).warnings, [], line);
  assert.throws(() => parse(MEMBER.replace('initLimit=10', 'initLimit=0')), {
    message:
      'zoo.cfg:3: initLimit=0 is not accepted for a member of an ensemble; write initLimit=10',
  });
});

/**
 * Apache ZooKeeper does not start with these values, or it starts and allows access that the
 * operator wants to prevent.
 */
const REJECTED: readonly string[] = [
  'tickTime=2s',
  'tickTime=0',
  'maxClientCnxns=many',
  'clientPortListenBacklog=',
  'standaloneEnabled=no',
  'cnxTimeout=5s',
  'connection_throttle_drop_increase=much',
  'DigestAuthenticationProvider.digestAlg=ROT13',
  'enforce.auth.enabled=yes',
  'sessionRequireClientSASLAuth=yes',
  // Okapi's own.
  'diskLowWaterInKb=1G',
];

test('parseConfig rejects a value when Apache ZooKeeper does not start or would protect less with it', () => {
  for (const line of REJECTED) {
    assert.throws(() => parse(line), ConfigError, line);
  }
});
