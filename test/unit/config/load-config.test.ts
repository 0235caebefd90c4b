import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { after, test } from 'node:test';
import { ConfigError, type ParsedConfig, parseConfig } from '../../../config/config.ts';
import { loadConfig } from '../../../config/load-config.ts';
import { decodeText } from '../../../lib/decode-text.ts';
import { readTextFile } from '../../../server/io/text-file.ts';
import { FileDisk } from '../../../storage/io/file-disk.ts';
import { needsPosix } from '../../support/platform.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const dir = await makeTempDir('load-config');
after(() => dir.remove());

type Case = {
  readonly name: string;
  /** Lines of zoo.cfg; `%` is a folder of the case. */
  readonly text: string;
  /** Default UTF-8. */
  readonly encode?: (text: string) => Buffer;
  /** Files and folders, which end with `/`. */
  readonly files?: readonly string[];
  /** Relative to the folder. */
  readonly dataDir?: string;
  readonly dataLogDir?: string;
  readonly warnings?: readonly RegExp[];
  readonly error?: RegExp;
};

const utf16 = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');

const CASES: readonly Case[] = [
  { name: 'UTF-8', text: 'dataDir=%/data', dataDir: 'data' },
  { name: 'UTF-16', text: '# für\r\ndataDir=%/data', encode: utf16, dataDir: 'data' },
  {
    name: 'UTF-16 without a byte order mark',
    text: 'dataDir=%/data',
    encode: (text) => Buffer.from(text, 'utf16le'),
    error: /zoo\.cfg:1: the line is not valid UTF-8; save the file as UTF-8$/,
  },
  { name: 'Latin-1 in a comment', text: '# für\ndataDir=%/data', encode: latin1, dataDir: 'data' },
  { name: 'an escape', text: 'dataDir=%/z\\u00fcrich', dataDir: 'zürich' },
  {
    name: 'a byte order mark',
    text: '\uFEFFdataDir=%/data',
    dataDir: 'data',
  },
  {
    name: 'Latin-1 in a value',
    text: '# für\ndataDir=%/zürich',
    encode: latin1,
    error: /zoo\.cfg:2: the value of dataDir is not valid UTF-8; save the file as UTF-8$/,
  },
  {
    name: 'a new directory that has another name for Apache ZooKeeper',
    text: 'dataDir=%/zürich',
    dataDir: 'zürich',
    warnings: [/would use .*\/zÃ¼rich; write dataDir=.*\/z\\u00fcrich, which both/],
  },
  {
    name: 'data of Apache ZooKeeper under the name that it reads',
    text: 'dataDir=%/zürich',
    // zkServer.sh creates the intended directory, for its pid file.
    files: ['zürich/zookeeper_server.pid', 'zÃ¼rich/version-2/log.5'],
    error:
      /:1: dataDir=.*: the newest data is in .*\/zÃ¼rich, .*; write dataDir=.*z\\u00c3\\u00bcrich/,
  },
  {
    name: 'the remedy for data of Apache ZooKeeper',
    text: 'dataDir=%/z\\u00c3\\u00bcrich',
    files: ['zÃ¼rich/version-2/log.5'],
    dataDir: 'zÃ¼rich',
  },
  {
    name: 'data of Apache ZooKeeper under a name that ends with a no-break space',
    text: 'dataDir=%/voilà',
    files: ['voilÃ\u00a0/version-2/log.5'],
    error: /; write dataDir=.*voil\\u00c3\\u00a0,/,
  },
  {
    name: 'the remedy for that name',
    text: 'dataDir=%/voil\\u00c3\\u00a0',
    files: ['voilÃ\u00a0/version-2/log.5'],
    dataDir: 'voilÃ\u00a0',
  },
  {
    name: 'data of Apache ZooKeeper without a locale',
    text: 'dataDir=%/zürich',
    files: ['z??rich/version-2/log.5'],
    error: /the newest data is in .*\/z\?\?rich, .*; write dataDir=.*z\?\?rich/,
  },
  {
    name: 'a name that was in Latin-1, and no locale',
    text: 'dataDir=%/data\ndataLogDir=%/zürich',
    files: ['z?rich/version-2/log.5'],
    error: /:2: dataLogDir=.*: the newest data is in .*\/z\?rich/,
  },
  {
    name: 'data under both names, the latest of Apache ZooKeeper',
    text: 'dataDir=%/zürich',
    files: ['zürich/version-2/log.1', 'zÃ¼rich/version-2/snapshot.1f'],
    error: /the newest data is in .*zÃ¼rich, /,
  },
  {
    name: 'data under both names, the latest of Okapi',
    text: 'dataDir=%/zürich',
    files: ['zürich/version-2/log.2f', 'zÃ¼rich/version-2/snapshot.1f'],
    dataDir: 'zürich',
    warnings: [/would use .*zÃ¼rich; write dataDir=.*z\\u00fcrich/],
  },
  {
    name: 'a comment behind a directory that exists',
    text: 'dataDir=%/data # snapshots',
    files: ['data/'],
    error:
      /dataDir names the directory ".*data # snapshots", which has no data, and there is .*data: a comment needs a line of its own; write dataDir=.*data$/,
  },
  {
    name: 'a comment behind a new directory',
    text: 'dataDir=%/data # snapshots',
    dataDir: 'data # snapshots',
    warnings: [
      /names the directory ".*data # snapshots": a comment needs a line of its own; write/,
    ],
  },
  {
    name: 'a comment in the name of the existing data',
    text: 'dataDir=%/data # snapshots',
    files: ['data/version-2/log.1', 'data # snapshots/version-2/log.1'],
    dataDir: 'data # snapshots',
    warnings: [
      /, which has data and is used: a comment needs a line of its own; write dataDir=.*data once/,
    ],
  },
  {
    name: 'quotes around a directory that exists',
    text: 'dataDir=%/data\ndataLogDir="%/logs"',
    files: ['logs/'],
    error: /dataLogDir names the directory .*, and there is .*logs: quotes are a part of the value/,
  },
  {
    name: 'flags of Java beside the file',
    text: 'dataDir=%/data',
    files: ['java.env'],
    dataDir: 'data',
    warnings: [/java\.env: -Djute\.maxbuffer=5000 is used, as by Apache ZooKeeper/],
  },
];

async function load(
  folder: string,
  { text, encode = Buffer.from, files = [] }: Case,
): Promise<ParsedConfig> {
  for (const file of files) {
    const place = path.join(folder, file);
    await mkdir(file.endsWith('/') ? place : path.dirname(place), { recursive: true });
    if (!file.endsWith('/')) await writeFile(place, 'JVMFLAGS=-Djute.maxbuffer=5000');
  }
  const content = decodeText(encode(`${text.replaceAll('%', folder)}\nclientPort=2181\n`));
  const ports = {
    disk: new FileDisk(),
    readText: readTextFile,
    environmentVariable: () => undefined,
  };
  const file = path.join(folder, 'zoo.cfg');
  return loadConfig({ file, text: content, systemProperties: new Map() }, ports, parseConfig);
}

for (const [index, each] of CASES.entries()) {
  const { name, dataDir = '', dataLogDir = dataDir, warnings = [], error } = each;
  const skip =
    // The cases are about accents in paths, so their folder must add none.
    (/[^ -~]/.test(dir.path) && 'needs a temporary folder whose path is ASCII') ||
    (each.files?.some((it) => it.includes('?')) === true && needsPosix('? in a name'));
  test(`loadConfig selects the directory when there is ${name}`, { skip }, async () => {
    const folder = path.join(dir.path, String(index));
    await mkdir(folder);
    if (error !== undefined) {
      await assert.rejects(load(folder, each), (thrown) => {
        assert.ok(thrown instanceof ConfigError);
        assert.match(thrown.message, error);
        return true;
      });
      return;
    }
    const loaded = await load(folder, each);
    assert.equal(loaded.config.dataDir, path.join(folder, dataDir));
    assert.equal(loaded.config.dataLogDir, path.join(folder, dataLogDir));
    const found = loaded.warnings.map(({ message }) => message);
    assert.equal(found.length, warnings.length, found.join('\n'));
    for (const [i, expected] of warnings.entries()) assert.match(found[i]!, expected);
  });
}

test('loadConfig reads JVM flags from the environment', async () => {
  const file = path.join(dir.path, 'zoo.cfg');
  const { config } = await loadConfig(
    {
      file,
      text: 'dataDir=/d\nclientPort=1',
      systemProperties: new Map(),
    },
    {
      disk: new FileDisk(),
      readText: readTextFile,
      environmentVariable: (name) => (name === 'JVMFLAGS' ? '-Djute.maxbuffer=6000' : undefined),
    },
    parseConfig,
  );
  assert.equal(config.juteMaxBufferBytes, 6000);
});

test('loadConfig refuses invalid bytes in java.env, unless they are in a comment', async () => {
  const loadWith = (script: string): Promise<ParsedConfig> =>
    loadConfig(
      { file: '/none/zoo.cfg', text: 'dataDir=/none\nclientPort=1', systemProperties: new Map() },
      {
        disk: new FileDisk(),
        readText: async (name) => (name === '/none/java.env' ? decodeText(latin1(script)) : null),
        environmentVariable: () => undefined,
      },
      parseConfig,
    );
  const { config } = await loadWith('# für\r\nJVMFLAGS=-Djute.maxbuffer=6000 # größer\r\n');
  assert.equal(config.juteMaxBufferBytes, 6000);
  await assert.rejects(
    loadWith('# für\nJVMFLAGS=-Dzookeeper.ssl.keyStore.password=hüsh'),
    /java\.env:2: the line is not valid UTF-8; save the file as UTF-8/,
  );
});

test('loadConfig reports a dynamicConfigFile that cannot be read', async () => {
  const text = `dataDir=${dir.path}/none\ndynamicConfigFile=${dir.path}/closed`;
  const file = path.join(dir.path, 'zoo.cfg');
  const loaded = loadConfig(
    { file, text, systemProperties: new Map() },
    {
      disk: new FileDisk(),
      readText: async (name) => {
        if (name.endsWith('/closed')) throw new Error('permission denied');
        return null;
      },
      environmentVariable: () => undefined,
    },
    parseConfig,
  );
  await assert.rejects(loaded, /cannot read .*closed: permission denied; dynamicConfigFile in /);
});
