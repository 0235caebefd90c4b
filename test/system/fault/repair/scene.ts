/** Three members with numbered znodes, and what an operator sees of their repairs. */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { connect } from '../../../../client/io/connect.ts';
import { decodeRepairRecord } from '../../../../storage/metadata/repair-record.ts';
import { validValue } from '../../../../storage/metadata/stored.ts';
import { untilRecorded } from '../../../support/damage.ts';
import { Ensemble, type EnsembleMember } from '../../../support/ensemble.ts';
import { fingerprintOf } from '../../../support/fingerprint.ts';
import { until } from '../../../support/until.ts';

export const DAMAGED: RegExp =
  /the data of this server is damaged: it has no vote until it has caught up/;
const REPAIRED: RegExp = /repaired the data of this server; check its disk/;

const BATCH = 20;

export class Scene {
  readonly ensemble: Ensemble;
  /** Names of all acknowledged znodes below the root. */
  written: readonly string[] = [];

  private constructor(ensemble: Ensemble) {
    this.ensemble = ensemble;
  }

  /** Starts no member. */
  static async make(t: TestContext, config: Readonly<Record<string, string>> = {}): Promise<Scene> {
    const plan = { kind: 'okapi' } as const;
    // Logs are read and compared as a whole.
    const options = { config: { preAllocSize: '64', ...config } };
    const ensemble = await Ensemble.make({ 1: plan, 2: plan, 3: plan }, options);
    t.after(() => ensemble.remove());
    return new Scene(ensemble);
  }

  /** Starts all members; server 3 leads. */
  async start(): Promise<void> {
    await this.ensemble.startAll([2, 3]);
    await this.ensemble.start(1);
  }

  /** Starts members that are not expected to serve. */
  async startWaiting(sids: readonly number[]): Promise<void> {
    await Promise.all(sids.map((sid) => this.ensemble.start(sid, { ready: 'answering' })));
  }

  folderOf(sid: number): string {
    return path.join(this.ensemble.member(sid).dataDir, 'version-2');
  }

  /** Creates `/PREFIX-0` and more, and resolves when all running members have recorded them. */
  async write(prefix: string, count: number = BATCH): Promise<void> {
    const { running } = this.ensemble;
    const client = await connect(running.at(-1)!.address);
    const names = Array.from({ length: count }, (_, i) => `${prefix}-${i}`);
    await Promise.all(names.map((name) => client.create(`/${name}`)));
    const zxid = client.lastZxidSeen;
    await client.close();
    this.written = [...this.written, ...names];
    await Promise.all(running.map(({ dataDir }) => untilRecorded(dataDir, zxid)));
  }

  /** Checks that members serve exactly the acknowledged znodes. */
  async assertServed(members: readonly EnsembleMember[] = this.ensemble.running): Promise<void> {
    for (const { sid, address } of members) {
      const client = await connect(address);
      await client.sync('/');
      const names = await client.getChildren('/');
      await client.close();
      assert.deepEqual(names.toSorted(), [...this.written, 'zookeeper'].sort(), `server ${sid}`);
    }
  }
}

/** Resolves when a member has logged its repair, and then recorded it for its next start. */
export async function untilRepaired(member: EnsembleMember): Promise<void> {
  await member.untilLogged(REPAIRED);
  const file = `${member.dataDir}/version-2/repairs`;
  await until(
    async () => validValue(decodeRepairRecord(await readFile(file), file))?.pending === null,
    `${file} has no pending repair`,
  );
}

/** Returns `okapi_repair_pending` and `okapi_recent_repairs`. */
export async function repairMetrics({ address }: EnsembleMember): Promise<object> {
  const text = await (await fetch(`http://${address}/metrics`)).text();
  const value = (name: string): number => Number(new RegExp(`^${name} (.*)`, 'm').exec(text)?.[1]);
  return { pending: value('okapi_repair_pending'), recent: value('okapi_recent_repairs') };
}

/**
 * Returns the fingerprints of the files in a `version-2`, without the record of the damage, and
 * the two files that each opening of the checkpoint touches.
 */
export async function filesIn(folder: string): Promise<Record<string, string>> {
  const entries = Object.entries(await fingerprintOf(folder));
  const touched = /^(|repairs|checkpoint\/(lock\.mdb|unfinished))$/;
  return Object.fromEntries(entries.filter(([name]) => !touched.test(name)));
}

/** Checks that a `replaced-*` folder in the `version-2` of a file has its former bytes. */
export async function assertKept(file: string, bytes: Buffer): Promise<void> {
  const [directory = '', name] = file.split(/(?<=\/version-2)\//);
  const folders = (await readdir(directory)).filter((it) => it.startsWith('replaced-'));
  const copies = await Promise.all(
    folders.map((it) => readFile(`${directory}/${it}/version-2/${name}`).catch(() => null)),
  );
  assert.ok(
    copies.some((it) => it?.equals(bytes)),
    `none of the folders [${folders.join()}] has ${name} as it was`,
  );
}
