import { deepEqual, equal, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig, withMyid } from '../../../config/config.ts';
import { formatStoredMembers } from '../../../config/stored-members.ts';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';

const BASE = 'dataDir=/data\ninitLimit=10\nsyncLimit=5\n';
const LINES = ['a', 'b', 'c'].map((it, at) => `server.${at + 1}=${it}:2888:3888;2181\n`).join('');

function parse(more: string, stored?: string) {
  const committed =
    stored === undefined ? null : QuorumConfig.parse(`${stored}\nversion=100000007`);
  const content = formatStoredMembers({ committed, proposed: null, firstAddresses: [] });
  const membersFile = committed && { path: 'members', content };
  const options = { file: 'zoo.cfg', systemProperties: new Map(), membersFile };
  return parseConfig(BASE + LINES + more, options).config;
}

test('declaredSize is a number, a file or a StatefulSet', () => {
  const sourceOf = (text: string) => parse(`declaredSize=${text}`).ensemble?.declared?.source;
  deepEqual(sourceOf('2'), { kind: 'number', size: 2 });
  deepEqual(sourceOf('/etc/size'), { kind: 'file', path: '/etc/size' });
  deepEqual(sourceOf('statefulset/zk'), { kind: 'statefulSet', name: 'zk' });
  for (const text of ['0', '4', '-1', '1,2', 'size', 'statefulset/', 'statefulset/a/../b']) {
    throws(() => sourceOf(text), /zoo.cfg:7.*is not accepted; write/, text);
  }
});

test('declaredSize is refused beside whatever else decides on the members', () => {
  const rivals = ['reconfigEnabled=true', 'witness=3', 'oraclePath=/o', 'group.1=1:2:3'];
  for (const line of [...rivals, 'server.4=d:2888:3888:observer']) {
    throws(() => parse(`declaredSize=3\n${line}`), /cannot be combined with/, line);
  }
  throws(() => parse('declaredSize=3\nserver.4=0.0.0.0:2888:3888'), /write the host into server.4/);
});

test('stored members count, also on a removed server, and the ports are those of zoo.cfg', () => {
  for (const id of ['1', '3']) {
    const { ensemble, clientPort } = withMyid(
      parse('declaredSize=3', 'server.1=a:2888:3888;9'),
      id,
    );
    deepEqual([...ensemble!.quorum.voters], [1]);
    deepEqual([ensemble?.declared?.knowsMembers, clientPort], [true, 2181]);
  }
});

test('stored members with other addresses do not count', () => {
  const { ensemble } = parse('declaredSize=3', 'server.1=original:2888:3888');
  equal(ensemble?.declared?.knowsMembers, false);
  equal(ensemble?.quorum.text.includes('original'), false);
});

test('the order of several addresses does not matter', () => {
  const line = 'server.4=e:2888:3888|d:2888:3888';
  equal(parse(`declaredSize=4\n${line}`, line).ensemble?.declared?.knowsMembers, true);
});
