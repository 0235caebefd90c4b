import assert from 'node:assert/strict';
import { readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { openSystemFifo } from '../../../../vip/io/system-fifo.ts';
import { SystemPrograms } from '../../../../vip/io/system-programs.ts';
import { leaseUnitsOf } from '../../../../vip/lease-unit.ts';
import { NotifyFifos } from '../../../../vip/notify/notify-fifos.ts';
import { SimClock } from '../../../sim/clock.ts';
import { loadText } from '../../../support/config-files.ts';
import { EventQueue } from '../../../support/event-queue.ts';
import { needsLinux } from '../../../support/platform.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const skip = needsLinux('okapi vip');

/** Opens real FIFOs in a folder, for which `DIR` stands in the lines of `global_defs`. */
async function setUp(context: TestContext, lines: string) {
  const { path: dir, remove } = await makeTempDir('fifos');
  context.after(remove);
  await writeFile(
    `${dir}/read`,
    '#!/bin/sh\nexec 3< "$1"\necho ready > "$1.out"\ncat <&3 >> "$1.out"\n',
    { mode: 0o755 },
  );
  const quoted = lines
    .replaceAll('DIR/read', `"'${dir}/read'"`)
    .replace(/DIR(\/\w+)/g, `"${dir}$1"`);
  const { config, diagnostics } = await loadText(`global_defs {\n${quoted}\n}
    vrrp_instance A {\n interface eth0\n virtual_router_id 1\n notify_priority_changes true\n }
    vrrp_instance B {\n interface eth0\n virtual_router_id 2\n }
    vrrp_sync_group G {\n group {\n A\n B\n }\n }`);
  assert.deepEqual(
    diagnostics.filter(({ what }) => /fifo|priority_changes/.test(what)),
    [],
  );
  const log = new EventQueue<string>();
  const clock = new SimClock();
  const ports = { clock, programs: new SystemPrograms(), openFifo: openSystemFifo };
  const fifos = new NotifyFifos({ ...ports, log: (line) => log.push(line) });
  return { dir, fifos, log, clock, global: config.global, unit: leaseUnitsOf(config)[0]! };
}

test('each FIFO gets its lines in the words of keepalived, and is removed at the end', {
  skip,
}, async (t) => {
  const { dir, fifos, global, unit } = await setUp(
    t,
    `notify_fifo DIR/all\n notify_fifo_script DIR/read
     lvs_notify_fifo DIR/lvs\n lvs_notify_fifo_script DIR/read
     fifo_write_vrrp_states_on_reload`,
  );
  fifos.apply(global);
  let priority = 100;
  fifos.onState({ unit, state: 'master', priority, priorityOf: () => priority });
  fifos.onState({ unit, state: 'master', priority, priorityOf: () => priority });
  priority = 90;
  fifos.onPriority(unit, priority);
  fifos.onServer('VS [10.0.0.1]:tcp:80', 'UP');
  fifos.apply(global);
  fifos.onState({ unit, state: 'stopped', priority: 0, priorityOf: () => 100 });
  while ((await readdir(dir)).filter((name) => name.endsWith('.out')).length < 2);
  await fifos.close();
  const states = (state: string): string =>
    `INSTANCE "A" ${state}\nINSTANCE "B" ${state}\nGROUP "G" ${state.split(' ')[0]} 0\n`;
  assert.equal(
    await readFile(`${dir}/all.out`, 'utf8'),
    `ready\n${states('MASTER 100')}INSTANCE "A" MASTER_PRIORITY 90\nVS [10.0.0.1]:tcp:80 UP\n` +
      `${states('MASTER 90')}${states('STOP 100')}`,
  );
  assert.equal(await readFile(`${dir}/lvs.out`, 'utf8'), 'ready\nVS [10.0.0.1]:tcp:80 UP\n');
  assert.deepEqual((await readdir(dir)).sort(), ['all.out', 'lvs.out', 'read']);
});

test('a dead reader and a reader that never reads block nothing', { skip }, async (t) => {
  const { fifos, global, log, clock } = await setUp(
    t,
    `notify_fifo DIR/dead\n notify_fifo_script /bin/false
     lvs_notify_fifo DIR/slow\n lvs_notify_fifo_script "/bin/sh -c 'sleep 600'"`,
  );
  fifos.apply(global);
  assert.match(await log.next(), /^\/bin\/false no longer reads .*dead: exited with status 1/);
  for (let count = 0; count < 600; count++) fifos.onServer('x'.repeat(2000), 'UP');
  for (const line of await log.take(2)) assert.match(line, /it is full, and lines are dropped/);
  let isClosed = false;
  void fifos.close().then(() => {
    isClosed = true;
  });
  while (!isClosed) {
    clock.pass(1000);
    clock.fireTimers();
    await new Promise(setImmediate);
  }
  assert.deepEqual(log.pending, []);
});

test('a link or a regular file in the place of a FIFO is left alone', { skip }, async (t) => {
  const { dir, fifos, global, log } = await setUp(
    t,
    'notify_fifo DIR/link\n lvs_notify_fifo DIR/file',
  );
  await writeFile(`${dir}/file`, 'text');
  await symlink(`${dir}/file`, `${dir}/link`);
  fifos.apply(global);
  fifos.onServer('VS x', 'UP');
  await fifos.close();
  for (const line of await log.take(2)) assert.match(line, /another kind of file has this name/);
  assert.equal(await readFile(`${dir}/link`, 'utf8'), 'text');
});
