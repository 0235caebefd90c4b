/** Unrelated pairs whose instances have the same name and no address. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { AddressNetwork } from './address-network.ts';
import { instanceText, LoggedProgram } from './logged-program.ts';
import { OKAPI, VipPrograms } from './vip-programs.ts';

for (const [title, other] of [
  ['one password', 'one'],
  ['two passwords', 'two'],
] as const) {
  test(`each virtual_router_id has its own holder, with ${title}`, async (t) => {
    const network = AddressNetwork.make(t, ['a', 'b', 'c', 'd']);
    if (network === null) return;
    const programs = new VipPrograms(t, network);
    await programs.startServer();
    const fileOf = (machine: string): string => programs.pathOf(`${machine}.conf`);
    const start = async (
      machine: string,
      id: number,
      password: string,
      sign: RegExp,
    ): Promise<LoggedProgram> => {
      const lines = `virtual_router_id ${id}\nauthentication {\nauth_type PASS\nauth_pass ${password}\n}`;
      writeFileSync(
        fileOf(machine),
        `@okapi ensemble ${programs.server}\n${instanceText('VI_1', [], lines)}`,
      );
      const agent = new LoggedProgram(
        t,
        network.commandOn(machine, ...programs.vipCommand(machine, fileOf(machine))),
      );
      await agent.until(sign);
      return agent;
    };
    const vip = (machine: string, ...args: readonly string[]): string =>
      network.run(machine, ...OKAPI, 'vip', ...args, '-f', fileOf(machine));

    const a = await start('a', 51, 'one', /Entering MASTER/);
    await (await start('b', 51, 'wrong', /another auth_pass/)).stop();
    await start('b', 51, 'one', /Entering BACKUP/);
    assert.match(vip('a', 'status'), /^VI_1\n {2}held by a /);
    const c = await start('c', 52, other, /Entering MASTER/);
    const d = await start('d', 52, other, /Entering BACKUP/);
    assert.match(vip('d', 'status'), /^VI_1 \(VI_1@52\)\n {2}held by c /m);
    assert.match(vip('c', 'move', 'VI_1'), /^d holds/);
    assert.match(vip('c', 'history'), /d +VI_1 +master +handed over by c/);

    await Promise.all([c.stop(), d.stop()]);
    const changed = await start('c', 52, 'three', /another auth_pass/);
    assert.match(vip('c', 'password', other), /^4 nodes/);
    await changed.until(/Entering MASTER/);
    const states = a.lines.flatMap((line) => /Entering (\w+)/.exec(line)?.[1] ?? []);
    assert.deepEqual(states, ['BACKUP', 'MASTER'], 'the first holder is never disturbed');
    assert.match(vip('a', 'move', 'VI_1'), /^b holds/);
  });
}
