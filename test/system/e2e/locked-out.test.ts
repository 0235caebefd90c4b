/** Follows "Locked out" in docs/security.md, with the commands of that page. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { digestId } from '../../../client/index.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { runInProcess, withServer } from '../../support/in-process-cli.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { inRepository } from '../../support/repository.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { assertRun, session } from '../../unit/cli/data/history/history-fixtures.ts';

const ACCIDENTS = {
  '/read-only': { perms: 1, id: { scheme: 'world', id: 'anyone' } },
  '/address': { perms: 31, id: { scheme: 'ip', id: '192.0.2.1' } },
  '/password': { perms: 31, id: { scheme: 'digest', id: digestId('ann', 'lost') } },
};
const REMEDY = /super user.*"Locked out" in docs\/security\.md/;
const skip = process.platform === 'win32' && 'the commands are for a POSIX shell';

async function recipe(): Promise<string[]> {
  const page = await readFile(inRepository('docs/security.md'), 'utf8');
  const section = page.split('\n## ').find((it) => it.startsWith('Locked out\n'))!;
  return [...section.matchAll(/```sh\n(.*?)```/gs)].map((it) => it[1]!.trim());
}

for (const [title, sids] of [
  ['a single server', [1]],
  ['one follower of three members', [1, 2, 3]],
] as const) {
  test(`a temporary super user on ${title} ends a lockout`, { skip }, async (t) => {
    const temp = await makeTempDir('locked-out');
    const ensemble = await Ensemble.make(
      Object.fromEntries(sids.map((sid) => [sid, { kind: 'okapi' }])),
    );
    t.after(() => Promise.all([ensemble.remove(), temp.remove()]));
    await ensemble.startAll();
    const leader = sids.length === 1 ? ensemble.member(1) : await ensemble.leader();
    const member = ensemble.running.find((it) => it !== leader) ?? leader;
    const run = (line: string, { address } = member) => runInProcess(withServer(line, address));
    const shell = async (lines: string, top = '/app'): Promise<string> => {
      const own = lines.replaceAll('localhost:2181', member.address).replaceAll('/app', top);
      const script = `okapi() { "${process.execPath}" "${OKAPI_MAIN}" "$@"; }\n${own}`;
      return (await promisify(execFile)('sh', ['-ec', script], { cwd: temp.path })).stdout;
    };
    // The test's server gets the lines of this file besides its own.
    const zooCfg = path.join(temp.path, 'zoo.cfg');
    await writeFile(zooCfg, '# a last line without its end');
    const restart = async (): Promise<void> => {
      const lines = [...(await readFile(zooCfg, 'utf8')).matchAll(/^([\w.]+)=(.*)$/gm)];
      await member.end('SIGTERM');
      await ensemble.start(member.sid, {
        config: Object.fromEntries(lines.map((it) => it.slice(1))),
      });
    };

    for (const [top, entry] of Object.entries(ACCIDENTS)) {
      const client = await session(t, member.address);
      for (const it of [top, `${top}/config`]) await client.create(it, 'v');
      for (const it of [top, `${top}/config`]) await client.setACL(it, [entry]);
      await client.close();
      for (const line of [
        `set ${top}/config w`,
        `create ${top}/new`,
        `acl ${top} --set world:anyone:cdrwa`,
        `acl -r ${top} --set world:anyone:cdrwa --yes`,
        `rm -r ${top} --yes`,
        `cp /read-only/config ${top}/copy`,
        `undo ${top} --yes`,
      ]) {
        assertRun(await run(line), 1, REMEDY);
      }
      assertRun(await run(`auth explain ${top}`), 0, REMEDY);
    }
    assertRun(await run('history /address'), 1, REMEDY);
    assertRun(await run('history -r / --kind acl'), 0, /may be incomplete: ACLs can hide/);
    assertRun(await run('history -r / --kind acl --json'), 0, /"mayLack":\["acl"\]/);
    assertRun(await run('history -r / --kind set'), 0, /^Nothing to show.*\n.*Locked out/);

    const [add, findAndUndo, replace, remove] = await recipe();
    const [find, undo] = findAndUndo!.split('\n');
    await shell(add!);
    await restart();
    const login = `--auth ${(await shell('cat super.auth')).trim()}`;
    assertRun(await run(`history -r / --kind set ${login}`), 0, /^No such changes/);
    if (member !== leader) assertRun(await run(`set /address w ${login}`, leader), 1, REMEDY);
    for (const top of ['/read-only', '/address']) {
      const [zxid] = /0x\w+/.exec(await shell(find!, top))!;
      await shell(`${undo!.replace('ZXID', zxid)} --yes`, top);
    }
    await shell(`${replace} --yes`, '/password');
    await shell(remove!);
    await restart();

    for (const top of Object.keys(ACCIDENTS)) {
      for (const it of [top, `${top}/config`])
        assert.equal((await run(`set ${it} w`, leader)).exitCode, 0, it);
    }
    assertRun(await run('create /closed v --acl world:anyone:r'), 0, /^/);
    assertRun(await run(`set /closed w ${login}`), 1, REMEDY);
  });
}
