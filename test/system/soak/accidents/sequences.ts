/** Accidents that are more than one row, and whose first remedy is not enough. */
import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { CreateMode, connect, digestId, type OkapiClient } from '../../../../client/index.ts';
import { zxidToString } from '../../../../protocol/zxid.ts';
import type { ApiMissing } from '../../../../subtree/api/undo-types.ts';
import type { Random } from '../../../support/random.ts';
import type { BusyEnsemble } from '../busy-ensemble.ts';
import { runLine, runUndo, tryLine } from '../command-line.ts';
import { HOST } from '../raw-connection.ts';
import { assertReported, type Model, pathsIn } from './model.ts';
import type { Scene } from './table.ts';
import type { Tenant } from './tenant.ts';
import { throughGate } from './write-gate.ts';

export type Story = Omit<Scene, 'elsewhere'> & {
  readonly busy: BusyEnsemble;
  readonly port: number;
  /** The tenant's, which is connected to `server`. */
  readonly client: OkapiClient;
  readonly tenant: Tenant;
  readonly model: Model;
  readonly random: Random;
};

export const SUPER_DIGEST: string = digestId('super', 'secret');
const STEP_MS = 600_000;

/** After each of them, the subtree must equal its model. */
export const SEQUENCES: Readonly<Record<string, (story: Story) => Promise<void>>> = {
  'a delete that breaks off, and that other sessions repeat': repeatDelete,
  'an ACL that locks everybody out': lockOut,
  'a delete after a step of the clock': stepClock,
};

async function repeatDelete(story: Story): Promise<void> {
  const { java, python, server, top, client, tenant, random } = story;
  const provider = await client.create(`${top}/provider`, null, { mode: CreateMode.EPHEMERAL });
  const start = zxidToString(client.lastZxidSeen);
  await deleteSome(story);
  for (const isDisturbed of [true, false]) {
    const roundAt = isDisturbed ? random.between(1, 3) : 0;
    await tenant.round();
    await throughGate(
      story.port,
      async (writeCount) => (writeCount === roundAt ? tenant.round() : undefined),
      (gate) =>
        random.chance(50)
          ? python.run({ ...story, server: gate }, top)
          : java.run({ ...story, server: gate }, `deleteall ${top} -b 10`),
    );
  }
  const undo = async (line: string): Promise<{ missing: ApiMissing; whole?: string }> => {
    const done = JSON.parse(
      (await runUndo(server, `${line} --yes --json`)).trim().split('\n').at(-1)!,
    );
    await assertReported(story, done.missing, [provider]);
    return { missing: done.missing, whole: done.missing.command };
  };
  await client.sync('/');
  const end = zxidToString(client.lastZxidSeen);
  const { missing, whole } = await undo(`okapi undo ${top}`);
  assert(missing.lost.count + missing.other.count > 0, 'the last row is only a part');
  assert.equal(missing.ephemeral.sessions[0]!.session, zxidToString(client.session!.id));
  if (whole !== undefined) await undo(whole);
  await undo(`okapi undo ${top} --fill --missing-since ${start} --until ${end}`);
  await tenant.adoptHeartbeat();
}

async function lockOut(story: Story): Promise<void> {
  const { server, top, client, random } = story;
  const start = zxidToString(client.lastZxidSeen);
  await deleteSome(story);
  const acl = random.pick([
    [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }],
    [{ perms: 31, id: { scheme: 'digest', id: digestId('ann', 'forgotten') } }],
  ]);
  for (const it of await pathsIn(client, top)) await client.setACL(it, acl);
  for (const option of ['--missing-since', '--to']) {
    const line = `okapi undo ${top} ${option} ${start} --yes --json`;
    const { exitCode, stderr } = await tryLine(server, line);
    assert(exitCode === 1 && stderr.includes('"Locked out"'), `${line}: ${stderr}`);
  }
  const line = `okapi undo ${top} --to ${start} --yes --json --auth digest:super:secret | tail -1`;
  await assertReported(story, JSON.parse(await runLine(server, line)).missing, []);
}

async function stepClock(story: Story): Promise<void> {
  const { busy, server, top, pulse, client, tenant } = story;
  const setClocks = (aheadMs: number): void => {
    for (const { dataDir } of busy.members) {
      const file = path.join(dataDir, '..', 'clock-step');
      writeFileSync(`${file}.new`, String(aheadMs));
      renameSync(`${file}.new`, file);
    }
  };
  setClocks(STEP_MS);
  await client.setData(pulse, null);
  setClocks(0);
  await tenant.round();
  const timeMs = Date.now();
  while (Date.now() <= timeMs) await client.setData(pulse, null);
  await deleteSome(story);
  const undo = `okapi undo ${top} ${story.random.pick(['--to', '--missing-since'])}`;
  const present = await pathsIn(client, top);
  const { exitCode, stderr } = await tryLine(server, `${undo} ${timeMs} --yes`);
  assert(exitCode === 1 && stderr.includes('clock'), stderr);
  assert.deepEqual(await pathsIn(client, top), present);
  const latest = stderr.match(/0x\w+(?= \()/g)?.at(-1) ?? assert.fail(stderr);
  const done = JSON.parse(await runLine(server, `${undo} ${latest} --yes --json | tail -1`));
  await assertReported(story, done.missing, []);
}

/** A new session deletes leaves first, and ends before it is done. */
async function deleteSome({ port, top, random }: Story): Promise<void> {
  const culprit = await connect({ servers: `${HOST}:${port}` });
  const paths = (await pathsIn(culprit, top)).sort().reverse();
  for (const it of paths.slice(0, random.between(15, 35))) await culprit.delete(it);
  await culprit.close();
}
