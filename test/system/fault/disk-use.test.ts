import { deepEqual, doesNotMatch, match, ok } from 'node:assert/strict';
import { statSync } from 'node:fs';
import { test } from 'node:test';
import { openClient } from '../../../client/io/connect.ts';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { Random } from '../../support/random.ts';
import { until } from '../../support/until.ts';
import { OkapiRun } from './okapi-run.ts';
import { SmallDisk } from './small-disk.ts';

const MIB = 2 ** 20;
/** 40 MB of data, on a volume that is a little below the manual's sizing rule. */
const PATHS = Array.from({ length: 200 }, (_, index) => `/n-${index}`);
const VALUE = Buffer.alloc(400_000, 1);
const VOLUME_MIB = 1536;

test('with the defaults, disk use levels off under overwrites, and the checkpoint shrinks after deletes', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const disk = await SmallDisk.mount(t, 'tmpfs', VOLUME_MIB);
  if (disk === null) return;
  const place = { dataDir: disk.path, port: await freePort() };
  const run = await OkapiRun.start(t, place);
  await run.whenServing();
  const client = openClient({ servers: `127.0.0.1:${place.port}` });
  t.after(() => client.close());
  const random = new Random(1);
  const overwrite = async (paths: readonly string[], mib: number): Promise<void> => {
    for (let bytes = 0; bytes < mib * MIB;) {
      const value = VALUE.subarray(0, random.below(VALUE.length));
      await client.setData(random.pick(paths), value);
      bytes += value.length;
    }
  };
  const checkpointMib = (): number =>
    statSync(`${disk.path}/version-2/checkpoint/data.mdb`).size / MIB;

  for (const path of ['/busy', '/kept', ...PATHS]) await client.create(path, Buffer.from(path));
  await Promise.all([1, 2, 3, 4].map(() => overwrite(PATHS, VOLUME_MIB / 3)));
  doesNotMatch(run.output, /the disk is almost full/);
  ok(checkpointMib() > 70, `${checkpointMib()} MiB`);

  for (const path of PATHS) await client.delete(path);
  await overwrite(['/busy'], VOLUME_MIB / 3);
  await until(
    () => /rebuilding the checkpoint.*wrote a checkpoint/s.test(run.output),
    () => run.output,
  );
  ok(checkpointMib() < 5, `${checkpointMib()} MiB`);

  await client.close();
  process.kill(run.pid, 'SIGKILL');
  await run.whenEnded();
  const next = await OkapiRun.start(t, place);
  await next.whenServing();
  const reader = openClient({ servers: `127.0.0.1:${place.port}` });
  t.after(() => reader.close());
  deepEqual(Buffer.from((await reader.getData('/kept')).data ?? []), Buffer.from('/kept'));
  await reader.close();
  match(next.output, /loaded the checkpoint/);
});
