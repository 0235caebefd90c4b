import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { checkValue } from '../large-replies.ts';
import type { LoadClient } from '../load-client.ts';
import { create, EPHEMERAL_SEQUENTIAL, NO_DATA, sync } from '../requests.ts';
import { childCount, type Stage } from '../stage.ts';

const VALUE_COUNT = 1200;
const VALUE_BYTES = 100_000;
/** Whether a member misjudges its memory depends on when it samples it, so it joins repeatedly. */
const JOIN_COUNT = 3;
/** Creates continue for this long after a join, because the member reports its memory later. */
const AFTERMATH_MS = 4000;
const CREATE_PAUSE_MS = 10;
const [DATA, LOCKS] = ['/data', '/locks'];

/** A follower loses its disk and joins again. The duration is the mean time until it serves. */
export async function join(stage: Stage): Promise<void> {
  const { ensemble, crowd } = stage;
  const valueCount = stage.scaled(VALUE_COUNT);
  const value = randomBytes(VALUE_BYTES);
  await stage.fill(DATA, valueCount, (index) => create(`${DATA}/${index}`, value));
  const joiner = (await ensemble.whenWhole()).others[0]!;
  const joinerIndex = ensemble.all.indexOf(joiner);
  const members = [...ensemble.all.keys()].filter((index) => index !== joinerIndex);
  const creators = await crowd.open(members.length, { members });
  await creators[0]!.call(create(LOCKS));

  const errors: number[] = [];
  let createdCount = 0;
  let joinCount = 0;
  let joiningMs = 0;
  const keepCreating = async (client: LoadClient): Promise<void> => {
    const request = create(`${LOCKS}/lock-`, NO_DATA, EPHEMERAL_SEQUENTIAL);
    while (joinCount < JOIN_COUNT) {
      const { err } = await client.send(request);
      if (err === 0) createdCount++;
      else errors.push(err);
      await stage.pause(CREATE_PAUSE_MS);
    }
  };
  const keepJoining = async (): Promise<void> => {
    for (; joinCount < JOIN_COUNT; joinCount++) {
      await stage.kill(joiner);
      for (const name of await readdir(joiner.dataDir)) {
        if (name !== 'myid') await rm(path.join(joiner.dataDir, name), { recursive: true });
      }
      await ensemble.restart(joiner);
      joiningMs += joiner.server.firstReadMs;
      await stage.pause(AFTERMATH_MS);
    }
  };
  await stage.measure(() => Promise.all([keepJoining(), ...creators.map(keepCreating)]), members);
  stage.cost.durationMs = joiningMs / JOIN_COUNT;

  assert(errors.length === 0, `${errors.length} creates failed with ${[...new Set(errors)]}`);
  const reader = (await crowd.open(1, { members: [joinerIndex] }))[0]!;
  await reader.call(sync());
  assert.equal(await childCount(reader, LOCKS), createdCount);
  assert.equal(await childCount(reader, DATA), valueCount);
  await checkValue(reader, `${DATA}/${valueCount - 1}`, value);
}
