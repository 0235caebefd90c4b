import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigError, parseConfig, withMyid } from '../../../config/config.ts';
import { formatStoredMembers, parseStoredMembers } from '../../../config/stored-members.ts';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { Random } from '../../support/random.ts';

function lines(ids: readonly number[], host = 'zk'): string {
  return ids.map((id) => `server.${id}=${host}${id}:2888:3888;2181\n`).join('');
}

function members(ids: readonly number[], version: string, host = 'zk'): QuorumConfig {
  return QuorumConfig.parse(`${lines(ids, host)}version=${version}`);
}

const FORMAT_1 = `{
  "format": 1,
  "committed": [
    "server.1=zk1:2888:3888:participant;0.0.0.0:2181",
    "version=100000005"
  ],
  "proposed": null,
  "firstAddresses": [
    "zk1:3888"
  ]
}
`;

test('format 1 is read and written, also with CRLF', () => {
  const stored = parseStoredMembers(FORMAT_1.replaceAll('\n', '\r\n'));
  assert(typeof stored !== 'string');
  assert.equal(stored.committed?.text, members([1], '100000005').text);
  const checked = FORMAT_1.replace(/\]\n}/, '],\n  "checksum": "d85193cb"\n}');
  assert.equal(formatStoredMembers(stored), checked);
  assert.deepEqual(parseStoredMembers(checked.replaceAll('\n', '\r\n')), stored);
  assert.match(String(parseStoredMembers('{"format":2}')), /format 2, .* a later release/);
});

test('a damaged file gives a reason or members, and no exception', () => {
  const random = new Random(1);
  for (let run = 0; run < 2000; run++) {
    const at = random.below(FORMAT_1.length);
    const insert = random.pick(['', 'null', '1', '"', '[]', '{}', '\0', ',']);
    const text = FORMAT_1.slice(0, at) + insert + FORMAT_1.slice(at + random.below(40));
    const stored = parseStoredMembers(text);
    if (typeof stored !== 'string') {
      assert.deepEqual(parseStoredMembers(formatStoredMembers(stored)), stored);
    }
  }
  for (const text of ['', 'null', '[]', '7']) {
    assert.equal(typeof parseStoredMembers(text), 'string');
  }
});

type Start = {
  readonly cfg: string;
  readonly stored: QuorumConfig | string | Error;
  readonly pending?: QuorumConfig;
  readonly dynamicText?: string;
  readonly proposedText?: string;
  readonly myid?: number;
};

/** Returns the members of a start as `ids@version`, the pending ones, and the messages. */
function start({ cfg, stored, pending, myid = 3, ...texts }: Start): string {
  const others = { proposed: pending ?? null, firstAddresses: ['zk3:3888'] };
  const content =
    stored instanceof QuorumConfig ? formatStoredMembers({ committed: stored, ...others }) : stored;
  const membersFile = { path: '/data/version-2/members', content };
  const options = { file: 'zoo.cfg', systemProperties: new Map(), membersFile, ...texts };
  try {
    const parsed = parseConfig(`dataDir=/data\ninitLimit=5\nsyncLimit=2\n${cfg}`, options);
    const { ensemble } = withMyid(parsed.config, `${myid}`);
    const shown = [ensemble?.quorum, ensemble?.proposed].flatMap((it) =>
      it ? [`${[...it.servers.keys()]}@${it.text.split('=').at(-1)}`] : [],
    );
    return [shown.join(' then '), ...parsed.warnings.map(({ message }) => message)].join('\n');
  } catch (error) {
    assert(error instanceof ConfigError);
    return `error: ${error.message}`;
  }
}

const ON = 'reconfigEnabled=true\n';
const FIRST = ON + lines([1, 2, 3]);
const DECLARED = `declaredSize=3\n${lines([1, 2, 3])}`;
const CHANGED = members([3, 4, 5], '200000007');
const dynamic = (version: string): string => `${ON}dynamicConfigFile=zoo.cfg.dynamic.${version}\n`;

for (const [title, given, expected] of [
  [
    'the first zoo.cfg does not replace changed members, and the warning says how to',
    { cfg: FIRST, stored: CHANGED },
    /^3,4,5@200000007\n.*lines are ignored.*remove \/data\/version-2\/members on each$/,
  ],
  [
    'nor does it without reconfigEnabled',
    { cfg: lines([1, 2, 3]), stored: CHANGED },
    /^3,4,5@200000007\n.*ignored/,
  ],
  [
    'nor does an earlier dynamic file',
    { cfg: dynamic('100000000'), dynamicText: lines([1, 2, 3]), stored: CHANGED },
    /^3,4,5@200000007\n.*ignored/,
  ],
  [
    'nor does it after all members have moved',
    { cfg: FIRST, stored: members([1, 2, 3], '200000007', 'new') },
    /^1,2,3@200000007\n.*ignored/,
  ],
  [
    'a client port that reconfig has changed is no conflict',
    { cfg: `${FIRST}clientPort=2999\n`, stored: CHANGED },
    /^3,4,5@200000007\n/,
  ],
  [
    'a missing dynamic file is replaced by the stored members',
    { cfg: dynamic('200000007'), stored: CHANGED },
    /^3,4,5@200000007\n.*cannot be read/,
  ],
  [
    'a later dynamic file counts, with its pending change',
    {
      cfg: dynamic('300000001'),
      dynamicText: lines([3, 4]),
      proposedText: members([3, 6], '300000009').text,
      stored: CHANGED,
    },
    /^3,4@300000001 then 3,6@300000009$/,
  ],
  [
    'a dynamic file that was edited counts, with a warning',
    { cfg: dynamic('200000007'), dynamicText: lines([3, 4]), stored: CHANGED },
    /^3,4@200000007\n.*replace them/,
  ],
  [
    'a pending change that could not be removed beside zoo.cfg does not count',
    {
      cfg: dynamic('200000007'),
      dynamicText: lines([3, 4, 5]),
      proposedText: members([3, 6], '300000009').text,
      stored: CHANGED,
    },
    /^3,4,5@200000007$/,
  ],
  [
    'equal lines get the stored version and the pending change, without a warning',
    { cfg: FIRST, stored: members([1, 2, 3], '100000000'), pending: CHANGED },
    /^1,2,3@100000000 then 3,4,5@200000007$/,
  ],
  [
    'other lines count, with a warning, if no reconfig has changed the members',
    { cfg: ON + lines([1, 2, 3, 4]), stored: members([1, 2, 3], '100000000') },
    /^1,2,3,4@0\n.*replace them/,
  ],
  [
    'a replaced server does not start with the first zoo.cfg',
    { cfg: FIRST, stored: CHANGED, myid: 1 },
    /^error: .*server 1 is not among the members .*\(3, 4, 5\)/,
  ],
  [
    'a removed server with the lines of the members and its own needs their quorum',
    { cfg: ON + lines([1, 3, 4, 5]), stored: CHANGED, myid: 1 },
    /^1,3,4,5@0 then 3,4,5@200000007\n/,
  ],
  [
    'a copy of the data does not start with the lines of other machines',
    { cfg: ON + lines([1, 2, 3], 'test'), stored: CHANGED },
    /^error: .*may be that of another ensemble; check dataDir, or remove/,
  ],
  [
    'nor as a standalone server',
    { cfg: 'clientPort=2181\n', stored: CHANGED },
    /^error: .*may be that of another ensemble/,
  ],
  [
    'a damaged file prevents the start without reconfigEnabled',
    { cfg: lines([1, 2, 3]), stored: '{"form' },
    /^error: \/data\/version-2\/members: cannot read the members .*; copy the file/,
  ],
  [
    'a damaged file counts as missing with declaredSize',
    { cfg: DECLARED, stored: '{"form' },
    /\n\/data\/version-2\/members: cannot read the members .* from the other servers/,
  ],
  [
    'but not without selfRepair',
    { cfg: `${DECLARED}selfRepair=false`, stored: '{"form' },
    /^error: .*; copy the file/,
  ],
  ['nor if its format is later', { cfg: DECLARED, stored: '{"format":2}' }, /^error: .*format 2/],
  ['nor after an I/O error', { cfg: DECLARED, stored: new Error('EIO') }, /^error: .*EIO; copy/],
  [
    'a dynamicConfigFile with a version stands in for a damaged file',
    { cfg: dynamic('200000007'), dynamicText: lines([3, 4, 5]), stored: '' },
    /^3,4,5@200000007\n.* from the server lines/,
  ],
  [
    'but no zoo.cfg of a standalone server',
    { cfg: `${ON}clientPort=2181`, stored: '' },
    /^error: .*; copy the file/,
  ],
] as const) {
  test(title, () => assert.match(start(given), expected));
}
