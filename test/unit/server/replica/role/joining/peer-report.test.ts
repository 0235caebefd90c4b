import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { formatLineage } from '../../../../../../election/membership/lineage.ts';
import { QuorumConfig } from '../../../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../../../election/membership/server-id.ts';
import { NO_PROPOSAL, type Notification } from '../../../../../../protocol/notification.ts';
import {
  formatReport,
  type PeerReport,
  parseReport,
} from '../../../../../../server/replica/role/joining/peer-report.ts';
import { Random } from '../../../../../support/random.ts';
import { configOf, data, empty, serving } from './reports.ts';

function replyOf(report: PeerReport, comment = formatReport(report)): Notification {
  const vote = { leader: NO_PROPOSAL, zxid: NO_PROPOSAL, peerEpoch: NO_PROPOSAL };
  const texts = { config: configOf(3).text + comment, lineage: formatLineage(report.lineage!) };
  return { state: 'LOOKING', electionEpoch: { hi: 0, lo: 0 }, version: 2, ...vote, ...texts };
}

test('a report is read as it was written, and a cut or damaged one throws nothing', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new Random(seed);
    const id = random.between(1, 9);
    const report = random.pick([
      empty(id),
      empty(id, { position: { peerEpoch: { hi: 0, lo: 0 }, zxid: { hi: -1, lo: -1 } } }),
      serving(id, random.between(1, 9), { ...data(random.below(1e9)), intent: 'leaving' }),
    ]);
    deepEqual(parseReport(report.id, replyOf(report)), report, `seed ${seed}`);
    equal(QuorumConfig.parse(replyOf(report).config!).text, configOf(3).text);
    const text = formatReport(report);
    const at = random.between(text.indexOf('{'), text.length - 1);
    equal(parseReport(report.id, replyOf(report, text.slice(0, at))), null, `seed ${seed}`);
    const damaged = text.slice(0, at) + random.pick([...'"[]{},:0x']) + text.slice(at + 1);
    const read = parseReport(report.id, replyOf(report, damaged));
    ok(read === null || (read.members === null) === (report.members === null), `seed ${seed}`);
  }
});

test('damage is reported without its text, and as unknown members', () => {
  for (const hasDeclaredSize of [true, false]) {
    for (const committed of [null, { hi: 3, lo: 7 }]) {
      const damage = { needsQuorum: committed === null, committed, text: '/data/log.1' };
      const report = serving(2, 3, { hasDeclaredSize, damage });
      const read = parseReport(report.id, replyOf(report));
      deepEqual(read, { ...report, damage: { ...damage, text: '' } });
      const text = formatReport(report);
      equal(JSON.parse(text.slice(text.indexOf('{'))).members, null);
    }
  }
});

test('the reply of another server at the address does not count', () => {
  equal(parseReport(toServerId(1), replyOf(empty(2))), null);
});

test('a server without the key reports its lines, and no history between elections', () => {
  const read = parseReport(toServerId(1), replyOf(serving(1, 3), ''));
  deepEqual(
    [read?.hasDeclaredSize, read?.members?.committed.voters.size, read?.position],
    [false, 3, null],
  );
});
