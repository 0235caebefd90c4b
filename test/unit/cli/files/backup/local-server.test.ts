/** A backup of local files succeeds, and counts as fresh, only if they are known to be current. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Currency } from '../../../../../backup/ports.ts';
import { newestZxid } from '../../../../../backup/store/manifest.ts';
import type { DiskPorts } from '../../../../../cli/command/disk-ports.ts';
import { incrementInt64, int64ToHex } from '../../../../../protocol/int64.ts';
import { encodeCommitRecord } from '../../../../../storage/metadata/commit-record.ts';
import { KeptOutput } from '../../../../support/tool-run.ts';
import {
  backUp,
  FIRST_MS,
  FOLDER,
  manifestOf,
  newDisk,
  runOnSim,
  SOURCE,
  SOURCE_VERSION,
  SourceServer,
  simPorts,
} from './backup-fixtures.ts';

const METRICS = `${SOURCE}/backup.prom`;
const ALONE = [`dataDir=${SOURCE}`, 'clientPort=2181', 'initLimit=5', 'syncLimit=2'];
const CONFIGS = {
  standalone: ALONE,
  member: [...ALONE, ...[1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`)],
} as const;

type Case = {
  /** Absent for the directory itself. */
  readonly config?: keyof typeof CONFIGS;
  readonly isOfMember?: true;
  readonly hasNoLogs?: true;
  readonly hasWriter?: true;
  /** The reply to `srvr`. */
  readonly mode?: string;
  /** What the local socket tells, or else a session. */
  readonly told?: 'current' | 'ahead' | 'doubt';
  readonly session?: 'current' | 'ahead';
  /** The commit record: its kind, its zxid, and its age in ms. */
  readonly record?: readonly ['running' | 'stopped', 'current' | 'ahead', number];
  readonly fails?: RegExp;
};

const MEMBER = { config: 'member', isOfMember: true } as const;
const CASES: Readonly<Record<string, Case>> = {
  'the directory of a member that confirms it': { isOfMember: true, told: 'current' },
  'the directory of a stopped member': { isOfMember: true, fails: /no server confirms/ },
  'the directory of a stopped standalone server': { fails: /name the zoo.cfg/ },
  "the directory of Apache's standalone server": { hasWriter: true },
  "the directory of Apache's member": { isOfMember: true, hasWriter: true, fails: /zoo.cfg/ },
  'a directory without logs': { hasNoLogs: true, hasWriter: true, fails: /sets dataLogDir/ },
  'a directory whose newer logs are elsewhere': { told: 'ahead', fails: /its logs end before/ },
  'a stopped standalone server': { config: 'standalone', fails: /does not serve/ },
  'a standalone server that has just stopped': {
    config: 'standalone',
    record: ['stopped', 'current', 299_000],
  },
  'a standalone server that has stopped long ago': {
    config: 'standalone',
    record: ['stopped', 'current', 301_000],
    fails: /does not serve/,
  },
  'a standalone server that has just crashed': {
    config: 'standalone',
    record: ['running', 'current', 0],
    fails: /does not serve/,
  },
  'a standalone server that has just stopped, and lacks logs': {
    config: 'standalone',
    record: ['stopped', 'ahead', 0],
    fails: /its logs end before/,
  },
  'a member that has just stopped as a standalone server': {
    ...MEMBER,
    record: ['stopped', 'current', 0],
    fails: /does not serve/,
  },
  "Apache's standalone server": { config: 'standalone', hasWriter: true },
  'a standalone server whose logs are elsewhere': {
    config: 'standalone',
    mode: 'standalone',
    session: 'ahead',
    fails: /its logs end before/,
  },
  'a stopped member with a zoo.cfg that omits the others': {
    config: 'standalone',
    isOfMember: true,
    fails: /does not serve/,
  },
  "Apache's standalone server on restored data": {
    config: 'standalone',
    isOfMember: true,
    mode: 'standalone',
  },
  'a stopped member': { ...MEMBER, fails: /does not serve \(nothing listens/ },
  'a member that is cut off': { ...MEMBER, mode: 'follower', told: 'doubt', fails: /no quorum/ },
  "Apache's member with a quorum": { ...MEMBER, mode: 'follower', session: 'current' },
  "Apache's leader that is cut off": { ...MEMBER, mode: 'leader', fails: /no quorum confirms/ },
  "Apache's member whose log lags": {
    ...MEMBER,
    mode: 'observer',
    session: 'ahead',
    fails: /its logs end before/,
  },
};

for (const [name, it] of Object.entries(CASES)) {
  test(`okapi backup ${it.fails ? 'fails' : 'succeeds'} for ${name}`, async () => {
    const disk = newDisk();
    const server = new SourceServer(disk, 1);
    server.write(3);
    await backUp(disk);
    const { asOfMs } = manifestOf(disk)!;
    server.write(2);
    if (it.hasNoLogs) {
      server.rollAndSnapshot();
      await server.purge(1);
    }
    if (it.isOfMember) {
      disk.putFile(`${SOURCE}/myid`, Buffer.from('1'));
      disk.putFile(`${SOURCE_VERSION}/currentEpoch`, Buffer.from(`${server.last.hi}`));
    }
    const place = it.config === undefined ? SOURCE : `${SOURCE}/zoo.cfg`;
    if (it.config !== undefined) disk.putFile(place, Buffer.from(CONFIGS[it.config].join('\n')));
    const zxids = { current: server.last, ahead: incrementInt64(server.last) };
    if (it.record !== undefined) {
      const record = { kind: it.record[0], epoch: 0, id: undefined, zxid: zxids[it.record[1]] };
      disk.putFile(`${SOURCE_VERSION}/committed`, encodeCommitRecord(record));
    }
    const told: Currency | null =
      it.told === 'doubt'
        ? { doubt: 'it has no quorum' }
        : it.told
          ? { zxid: zxids[it.told] }
          : null;
    const { machine, time } = simPorts(disk, new KeptOutput());
    const srvr = `Zxid: 0x${int64ToHex(zxids[it.session ?? 'current'])}\nMode: ${it.mode}\n`;
    machine.askWord = async () => (it.mode ? srvr : null);
    machine.passQuorum = async () => (it.session ? zxids[it.session] : null);
    const ports: Partial<DiskPorts> = {
      machine,
      time: { ...time, nowMs: () => FIRST_MS + 2_000_000 },
      clock: {
        monotonicMs: () => 0,
        wallMs: () => 0,
        // The pauses for a lagging log pass at once, and the timer of the lock never.
        setTimer: (ms, fire) => {
          if (ms < 1000) queueMicrotask(fire);
          return { cancel: () => {} };
        },
      },
      askCommits: async () => told,
      modifiedMs: () => FIRST_MS + 2_000_000 - it.record![2],
      javaWriter: async () => (it.hasWriter ? 7 : null),
    };
    const line = ['backup', place, FOLDER, '--metrics-file', METRICS];
    const run = await runOnSim(line, disk, ports);
    assert.equal(run.exitCode, it.fails ? 1 : 0, run.errors.join());
    assert.match(run.errors.join(), it.fails ?? /^$/);
    assert.deepEqual(newestZxid(manifestOf(disk)!), server.last);

    const allowed = await runOnSim([...line, '--allow-stale'], disk, ports);
    assert.deepEqual([allowed.exitCode, allowed.errors], [0, []]);
    assert.equal(disk.paths.includes(METRICS), !it.fails);
    assert.equal(manifestOf(disk)!.asOfMs, it.fails ? asOfMs : FIRST_MS + 2_000_000);
  });
}
