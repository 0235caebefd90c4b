/** Plants bugs in the servers, each in a scenario in which one checker must find it. */
import { rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { reason } from '../../../server/replica/role/joining/reason.ts';
import { Repair } from '../../../server/replica/store/repair.ts';
import { wrap } from '../checkers/wrap.ts';
import { diskError, SimDisk } from '../disk.ts';
import type { Sabotage } from '../ensemble/ensemble-run.ts';
import { checkReasons } from './checkers/reasons.ts';
import {
  damageLog,
  damageUntil,
  hideLastWrites,
  started,
  stopAfterPromise,
  toNewest,
} from './steps.ts';

function fixed(object: object, property: string, value: unknown): void {
  Object.defineProperty(object, property, { value });
}

type Bug = readonly [property: string, bug: string, scenario: () => Promise<void>];

const BUGS: readonly Bug[] = [
  [
    'DamagedDoNotVote',
    'a damaged member votes',
    async () => {
      const site = await started({
        sabotage: (peer) => fixed(peer.member!.repair, 'damage', null),
      });
      await hideLastWrites(site, 'incomplete');
      await checkReasons(site);
    },
  ],
  [
    'DamagedDoNotVote',
    'a static member on a new disk votes',
    async () => {
      const site = await started({
        sabotage: (peer) => fixed(peer.member!.epochs, 'source', 'stored'),
      });
      await hideLastWrites(site, 'new disk');
      await checkReasons(site);
    },
  ],
  [
    'DamagedDoNotVote',
    'a member forgets its damage at a restart',
    async () => {
      const site = await started();
      const member = site.ensemble.member(2);
      await hideLastWrites(site, 'incomplete');
      await checkReasons(site);
      member.stop('kill');
      for (const name of ['repairs', 'committed']) {
        await member.disk.run(member.disk.remove(`/data/version-2/${name}`));
      }
      member.start();
      await checkReasons(site);
    },
  ],
  [
    'DamagedDoNotVote',
    'a member takes a read error for a missing file',
    async () => {
      const site = await started();
      const undo = wrap(SimDisk.prototype, 'openForReading', ([path], original, disk) =>
        disk.isSpoiled(path) && site.damaged.all.length > 0
          ? Promise.reject(diskError('ENOENT', path))
          : original(),
      );
      await hideLastWrites(site, 'incomplete', ['epochIds', 'read error'])
        .then(() => checkReasons(site))
        .finally(undo);
    },
  ],
  [
    'DamagedDoNotVote',
    'a member ignores the epoch record',
    async () => {
      const site = await started();
      const member = await stopAfterPromise(site);
      const damage = toNewest(member, 'acceptedEpoch', 'flipped bit');
      await damageUntil(site, member, damage, 'incomplete');
      await member.disk.run(member.disk.remove('/data/version-2/epochs'));
      site.world.in(1, () => site.ensemble.member(1).start());
      member.start();
      await checkReasons(site);
    },
  ],
  [
    'MetadataIsChecked',
    'the epoch ids have no checksum',
    async () => {
      const site = await started();
      const member = site.ensemble.member(1);
      member.stop('kill');
      const damage = toNewest(member, 'epochIds', 'flipped bit');
      const [, ids] = `${member.disk.contentOf(damage.path)}`.split('  ');
      member.disk.putFile(damage.path, Buffer.from(ids!));
      await damageUntil(site, member, damage, 'harmless');
    },
  ],
  [
    'ReasonsAreTrue',
    'a member asks for a server that runs',
    async () => {
      const site = await started();
      await hideLastWrites(site, 'unreadable');
      await checkReasons(site);
      const why = reason(
        'no-reply',
        [site.voters[0]!.sid],
        'no reply from server 1, which has data',
      );
      fixed(site.ensemble.member(2).peer!.member!.joining, 'reason', why);
      await checkReasons(site);
    },
  ],
  [
    'ReasonsAreTrue',
    'a member says that no copy is intact while one is only down',
    async () => {
      const site = await started();
      await hideLastWrites(site, 'unreadable');
      await checkReasons(site);
      const why = reason('no-intact-copy', [], 'all data is lost');
      fixed(site.ensemble.member(2).peer!.member!.joining, 'reason', why);
      await checkReasons(site);
    },
  ],
  [
    'MembersReturn',
    'a damaged member waits for an operator',
    async () => {
      const sabotage: Sabotage = ({ member }) => {
        if (member!.repair.damage !== null) fixed(member!.joining, 'limits', null);
      };
      const site = await started({ sabotage });
      const member = site.ensemble.member(1);
      member.stop('kill');
      await damageLog(site, member, 'unreadable');
      member.start();
      await site.converge();
    },
  ],
  [
    'DamagedFilesStay',
    'a member removes its damaged log before it has a leader',
    async () => {
      const site = await started();
      const member = site.ensemble.member(1);
      member.stop('kill');
      await damageLog(site, member, 'unreadable');
      const { path } = toNewest(member, 'log', 'lost');
      await member.disk.run(member.disk.remove(path));
      member.start();
      await site.converge();
    },
  ],
  [
    'NoFalseAlarm',
    'a member takes a power cut for damage',
    async () => {
      const site = await started();
      const undo = wrap(Repair.prototype, 'onLoaded', (_args, _original, self) =>
        fixed(self, 'damage', { needsQuorum: false, committed: null, text: 'a torn write' }),
      );
      site.ensemble.member(1).stop('crash');
      site.ensemble.start();
      await site.converge().finally(undo);
    },
  ],
];

for (const [property, bug, scenario] of BUGS) {
  test(`${property} fails if ${bug}`, () => rejects(scenario(), { property }));
}
