import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigError, parseConfig } from '../../../config/config.ts';
import { findSlip, findSlipOfPath } from '../../../config/value-slip.ts';

test('findSlipOfPath returns the intended value when the value contains more or less', () => {
  const cases: readonly [raw: string, meant: string | null, why: RegExp][] = [
    ['/data # snapshots', '/data', /^a comment needs a line of its own$/],
    ['/data\t#snapshots', '/data', /comment/],
    ['/data // snapshots', '/data', /comment/],
    ['"/data"', '/data', /^quotes are a part of the value$/],
    ["'/my data'", '/my data', /quotes/],
    ['"/data" # snapshots', '/data', /comment.*; quotes/],
    ['C:\\zk\\data', 'C:\\zk\\data', /^a single \\ is lost/],
    ['C:\\temp', 'C:\\temp', /lost/],
    ['\\\\server\\share', '\\\\server\\share', /lost/],
    ['~/zk', null, /only a shell/],
    ['$HOME/zk', null, /only a shell/],
    ['%ZK_HOME%/data', null, /only a shell/],
  ];
  for (const [raw, meant, why] of cases) {
    const slip = findSlipOfPath(raw);
    assert.equal(slip?.meant, meant, raw);
    assert.match(slip.why, why, raw);
  }
});

test('findSlipOfPath returns null when the value can be intended', () => {
  const values = [
    '/data',
    '/data#1',
    './data',
    'C:/zk',
    'C\\:\\\\zk\\\\data',
    '/z\\u00fcrich',
    '/a b',
  ];
  for (const raw of values) assert.equal(findSlipOfPath(raw), null, raw);
  assert.equal(findSlip('RULE:[1:$1](.*@EXAMPLE\\.COM)'), null);
});

function messagesOf(lines: string): readonly string[] {
  const options = { file: 'zoo.cfg', systemProperties: new Map<string, string>() };
  try {
    return parseConfig(lines, options).warnings.map(({ message }) => message);
  } catch (error) {
    assert.ok(error instanceof ConfigError);
    return error.message.split('\n');
  }
}

test('parseConfig suggests the value without a comment or quotes', () => {
  const cases: readonly [line: string, message: string][] = [
    [
      'tickTime=2000 # ms',
      'tickTime=2000 # ms is not accepted: a comment needs a line of its own; write tickTime=2000',
    ],
    [
      'tickTime="2000"',
      'tickTime="2000" is not accepted: quotes are a part of the value; write tickTime=2000',
    ],
    [
      'server.1=a:2888:3888 # this machine',
      'server.1=a:2888:3888 # this machine is not accepted: a comment needs a line of its own; write server.1=a:2888:3888',
    ],
    [
      'clientPortAddress=127.0.0.1 # local',
      'clientPortAddress=127.0.0.1 # local: a comment needs a line of its own; write clientPortAddress=127.0.0.1',
    ],
    [
      'DigestAuthenticationProvider.superDigest="super:x="',
      'DigestAuthenticationProvider.superDigest: quotes are a part of the value; write only the value',
    ],
    [
      'snapCount=5000 # few',
      'snapCount=5000 # few is not accepted: a comment needs a line of its own, and 100000 is used, as by Apache ZooKeeper; write snapCount=5000',
    ],
  ];
  for (const [line, message] of cases) {
    const lines = `dataDir=/data\nclientPort=2181\n${line}`;
    assert.deepEqual(messagesOf(lines), [`zoo.cfg:3: ${message}`]);
  }
});

test('parseConfig reports a missing key at the place of a misspelled one', () => {
  assert.deepEqual(messagesOf('DataDir=/data\nclientPort=2181'), [
    'zoo.cfg:1: dataDir is missing: upper and lower case count; write dataDir in place of DataDir',
  ]);
  assert.deepEqual(messagesOf('dataDir=/data\ncleintPort=2181'), [
    'zoo.cfg:2: clientPort is missing: cleintPort is not a known key; write clientPort in place of cleintPort',
  ]);
});

test('a password in place of the hash of superDigest causes a warning that does not show it', () => {
  const warningsOf = (value: string): readonly string[] =>
    parseConfig(`dataDir=/zk\nclientPort=2181\nDigestAuthenticationProvider.superDigest=${value}`, {
      file: 'zoo.cfg',
      systemProperties: new Map(),
    }).warnings.map(({ message }) => message);
  for (const value of ['super:hunter2', 'hunter2']) {
    assert.match(warningsOf(value).join(), /superDigest matches no password/);
    assert.doesNotMatch(warningsOf(value).join(), /hunter2/);
  }
  for (const bytes of [16, 20, 28, 32, 48, 64]) {
    assert.deepEqual(warningsOf(`super:${Buffer.alloc(bytes, 251).toString('base64')}`), []);
  }
});
