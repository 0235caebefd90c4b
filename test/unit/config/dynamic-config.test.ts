import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writeDynamicConfig } from '../../../config/config-files.ts';
import {
  committedText,
  dynamicFileOf,
  proposedText,
  withDynamicFile,
} from '../../../config/dynamic-config.ts';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { SimDisk } from '../../sim/disk.ts';
import { Random } from '../../support/random.ts';

const MEMBERS = QuorumConfig.parse(
  'server.2=b:2888:3888\nserver.10=c:2888:3888:observer\nserver.1=a:2888:3888;2181\nversion=10000001f',
);

test('the files of the members have the lines and names of Apache ZooKeeper', () => {
  const lines = [
    'server.10=c:2888:3888:observer',
    'server.1=a:2888:3888:participant;0.0.0.0:2181',
    'server.2=b:2888:3888:participant',
  ].sort();
  assert.equal(dynamicFileOf('/etc/zoo.cfg', MEMBERS), '/etc/zoo.cfg.dynamic.10000001f');
  assert.equal(committedText(MEMBERS), lines.join('\n'));
  assert.equal(proposedText(MEMBERS), [...lines, 'version=10000001f'].join('\n'));
});

const FILE = '/etc/zoo.cfg.dynamic.5';

for (const [what, before, after, hasClientAddress = false] of [
  [
    'removes the lines of the members, and keeps comments',
    '# ours\ndataDir=/data\nserver.1=a:2888:3888\n  server.2 : b:2888:3888\ngroup.1=1:2\nweight.1=2\npeerType=observer\n\ninitLimit=5\n',
    '# ours\ndataDir=/data\n\ninitLimit=5\n',
  ],
  ['removes continued lines', 'server.1=a:\\\n  2888:\\\n  3888\ntickTime=5\n', 'tickTime=5\n'],
  ['replaces the name of an earlier file', 'dynamicConfigFile=/old\r\na=b\r\n', 'a=b\r\n'],
  ['ends the last line', 'a=b', 'a=b\n'],
  ['keeps the client port', 'clientPort=2181\n', 'clientPort=2181\n'],
  [
    'removes a client port that a server line contains',
    'clientPort=2181\nclientPortAddress=::\nclientPortListenBacklog=9\n',
    'clientPortListenBacklog=9\n',
    true,
  ],
] as const) {
  test(`withDynamicFile ${what}`, () => {
    assert.equal(
      withDynamicFile(
        before,
        FILE,
        QuorumConfig.parse(`server.1=a:1:2${hasClientAddress ? ';3' : ''}`)
          .servers.values()
          .next().value,
      ),
      `${after}dynamicConfigFile=${FILE}\n`,
    );
  });
}

test('withDynamicFile writes a path that Java reads in the same way', () => {
  const text = withDynamicFile('', '/zürich/zoo.cfg.dynamic.5', undefined);
  assert.equal(text, 'dynamicConfigFile=/z\\u00fcrich/zoo.cfg.dynamic.5\n');
});

test('zoo.cfg keeps the accents of its comments when its server lines move', async () => {
  const [text, kept] = ['# für\r\nserver.1=a:1:2\r\n', '# für\r\n'];
  for (const [before, after] of [
    [Buffer.from(text, 'latin1'), Buffer.from(kept, 'latin1')],
    [Buffer.from(`\ufeff${text}`), Buffer.from(kept)],
    [Buffer.from(`\ufeff${text}`, 'utf16le'), Buffer.from(kept)],
  ] as const) {
    const disk = new SimDisk({ random: new Random(1) }, ['', '/etc']);
    disk.putFile('/etc/zoo.cfg', before);
    await disk.run(writeDynamicConfig('/etc/zoo.cfg', MEMBERS, { own: undefined }, disk));
    const added = Buffer.from('dynamicConfigFile=/etc/zoo.cfg.dynamic.10000001f\n');
    assert.deepEqual(disk.contentOf('/etc/zoo.cfg'), Buffer.concat([after, added]));
  }
});
