import { isBackupError } from '../../../backup/backup-error.ts';
import { readBackup } from '../../../backup/read/backup-reader.ts';
import { verifyBackup } from '../../../backup/read/verify-backup.ts';
import { writeRestore } from '../../../backup/restore/write-restore.ts';
import type { DiskPorts } from '../../../cli/command/disk-ports.ts';
import {
  completeRecovery,
  pendingRecovery,
  prepareRecovery,
} from '../../../cli/ensemble/recover/new-ensemble.ts';
import { fromBackup } from '../../../cli/files/backup/restore-source.ts';
import { findDataSource } from '../../../cli/files/data-source.ts';
import { loadData } from '../../../cli/files/load-data.ts';
import { decodeText } from '../../../lib/decode-text.ts';
import { equalInt64, int64FromHex } from '../../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../../protocol/zxid.ts';
import { Violation } from '../checkers/violation.ts';
import { SimCheckpointStore } from '../checkpoint-store.ts';
import { CONFIG_FILE } from '../ensemble/sim-config.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { type Point, SimHistory } from './checkers/sim-history.ts';
import type { Destination } from './destination.ts';
import { DATA_DIRS, type Site } from './site.ts';
import { toolDisk } from './tool-disk.ts';
import type { Outcome, ToolProcess } from './tool-process.ts';

/**
 * The commands that an operator types, without their arguments and output.
 *
 * - CommandsRepeat: after an interruption at any step, the same command completes the work.
 */
export class Commands {
  readonly #site: Site;
  readonly #destination: Destination;

  constructor(site: Site, destination: Destination) {
    this.#site = site;
    this.#destination = destination;
  }

  /** Runs beside the job, which replaces and removes files meanwhile. */
  async verify(): Promise<void> {
    const site = this.#site;
    const process = site.spawn('verify', null);
    const store = this.#destination.storeFor(process);
    const outcome = await process.run(() => verifyBackup(store, site.tree, site.ports));
    process.end();
    if (outcome.kind === 'killed' || isOutage(outcome)) return;
    const problem = outcome.kind === 'done' ? outcome.value.problems[0] : outcome.error.message;
    if (problem !== undefined) throw new Violation('VerifyPasses', `beside the job: ${problem}`);
    site.world.count('verified beside the job');
  }

  /** Returns the history that the member now has; null if `to` has left the backup meanwhile. */
  async restore(
    member: SimMember,
    to: Zxid | null,
    others: SimHistory | null,
  ): Promise<SimHistory | null> {
    const { histories } = this.#site;
    const target =
      to === null ? ({ kind: 'newest' } as const) : ({ kind: 'zxid', zxid: to } as const);
    let restored: SimHistory | null = null;
    await this.#repeat('restore', member, async (ports, process) => {
      // Only the output was missing.
      if (restored !== null) return;
      const source = await readBackup(this.#destination.storeFor(process), (reader) =>
        fromBackup(reader, { target, isExact: false }, ports),
      ).catch((error) =>
        to !== null && isBackupError(error, 'NOT_IN_BACKUP') ? null : Promise.reject(error),
      );
      if (source === null) return;
      const { database, highestEpoch, newestMs, later, myid: originalMyid } = source;
      const before = histories.find(to ?? database.lastProcessedZxid);
      const history = { kind: 'new', highestEpoch, newestMs, later } as const;
      const options = { ...DATA_DIRS, myid: member.sid, request: 'backup', originalMyid, history };
      process.onEnd(() => {
        if (member.disk.contentOf('/data/version-2/restore.done') === undefined) return;
        const zxid = database.lastProcessedZxid;
        const isSame = others !== null && equalInt64(others.base.zxid, zxid);
        restored = this.#begin(member, isSame ? others : new SimHistory(zxid, before));
      });
      await writeRestore(database, options, ports);
    });
    return restored;
  }

  async recover(member: SimMember): Promise<void> {
    const previous = this.#site.histories.current;
    let before: Point | null = null;
    await this.#repeat('recover', member, async (ports, process) => {
      const hasBegun = this.#site.histories.current !== previous;
      let recovery = await pendingRecovery(DATA_DIRS.dataDir, ports);
      if (recovery === null && hasBegun) return;
      const source = await findDataSource(CONFIG_FILE, { systemProperties: new Map() }, ports);
      if (recovery === null) {
        const { database } = await loadData(source, ports, { placesHold: false });
        before = previous.find(database.lastProcessedZxid);
        const { quorum } = source.config!.ensemble!;
        const epoch = Number(String(member.disk.contentOf('/data/version-2/acceptedEpoch')));
        const members = { own: quorum.servers.get(member.sid)!, previous: quorum };
        const ensemble = {
          ...members,
          target: source,
          source,
          epoch,
          expiresSessions: true,
          areClientsStopped: false,
        };
        recovery = await prepareRecovery(ensemble, async () => {}, ports);
      }
      if (!hasBegun) {
        const snapshot = member.disk.paths.find((it) => /recovery\.pending.*snapshot\./.test(it))!;
        this.#begin(member, new SimHistory(int64FromHex(snapshot.split('.').at(-1)!), before));
        // The simulated checkpoint is not on the disk, so it does not move with its directory.
        member.mount({ disk: member.disk, checkpoints: new SimCheckpointStore(process.random) });
      }
      await completeRecovery(recovery, { target: source, configFile: CONFIG_FILE }, ports);
    });
  }

  #begin(member: SimMember, history: SimHistory): SimHistory {
    const { histories, world } = this.#site;
    if (history !== histories.current) histories.generations.push(history);
    histories.assign(member, history);
    world.tell(member.name, `has a new history from ${zxidToString(history.base.zxid)}`);
    return history;
  }

  async #repeat(
    command: string,
    member: SimMember,
    work: (ports: DiskPorts, process: ToolProcess) => Promise<void>,
  ): Promise<void> {
    const site = this.#site;
    for (let attempt = 1; ; attempt++) {
      const process = site.spawn(command, member);
      const { random } = process;
      // The range grows, so that a command with any number of steps completes at last.
      process.trap(random.below(200 * attempt), () => {
        site.note(process.name, `${command} interrupted`);
        if (random.chance(50)) member.cutPower();
        process.end();
      });
      const outcome = await process.run(() => work(this.#portsOf(process, member), process));
      process.end();
      if (outcome.kind === 'done') return;
      if (outcome.kind === 'failed' && !isOutage(outcome)) {
        throw new Violation(
          'CommandsRepeat',
          `${command}: ${outcome.error.message}`,
          outcome.error,
        );
      }
      await site.sleep(random.below(500));
    }
  }

  /** These functions use no terminal and no network. */
  #portsOf(process: ToolProcess, member: SimMember): DiskPorts {
    const ports: Partial<DiskPorts> = {
      ...this.#site.ports,
      clock: process.clock,
      time: { nowMs: process.clock.wallMs } as DiskPorts['time'],
      disk: toolDisk(process, () => member.disk),
      hashSeed: process.random.next(),
      checkpoints: (path) => member.checkpoints.storeAt(path),
      directoryUser: async () => null,
      modifiedMs: () => null,
      hasOpenData: async () => false,
      isOpenFile: async () => false,
      environmentVariable: () => undefined,
      readText: async (path) => {
        const bytes = member.disk.contentOf(path);
        return bytes === undefined ? null : decodeText(bytes);
      },
    };
    return ports as DiskPorts;
  }
}

function isOutage(outcome: Outcome<unknown>): boolean {
  return outcome.kind === 'failed' && isBackupError(outcome.error, 'UNAVAILABLE');
}
