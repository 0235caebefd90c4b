import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { NodeMachine } from '../../../../../cli/files/io/node-machine.ts';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import type { Disk } from '../../../../../storage/ports.ts';
import { fingerprintOf } from '../../../../support/fingerprint.ts';
import { freePort } from '../../../../support/free-port.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { apacheData } from '../../files/doctor/doctor-fixtures.ts';

/** Server 2 of three, with data; nothing listens at the ports of the others. */
async function makeSurvivor(t: TestContext, { hasLogDir = false } = {}) {
  const temp = await makeTempDir('recover');
  t.after(() => temp.remove());
  const [dataDir, logDir] = [path.join(temp.path, 'data'), path.join(temp.path, 'logs')];
  await apacheData(dataDir);
  await writeFile(path.join(dataDir, 'myid'), '2\n');
  if (hasLogDir) {
    await mkdir(`${logDir}/version-2`, { recursive: true });
    for (const name of await readdir(`${dataDir}/version-2`)) {
      if (!name.startsWith('log.')) continue;
      await rename(`${dataDir}/version-2/${name}`, `${logDir}/version-2/${name}`);
    }
  }
  const [peer, client] = [await freePort(), await freePort()];
  const election = [await freePort(), await freePort(), await freePort()] as const;
  const lines = election.map(
    (port, at) => `server.${at + 1}=127.0.0.1:${peer}:${port}:participant;127.0.0.1:${client}\n`,
  );
  const logs = hasLogDir ? `dataLogDir=${logDir}\n` : '';
  const rest = `# our ensemble\ndataDir=${dataDir}\n${logs}initLimit=10\nsyncLimit=5\n`;
  const text = `${rest}standaloneEnabled=true\n${lines.join('')}`;
  const file = path.join(temp.path, 'zoo.cfg');
  await writeFile(file, text);
  return { dataDir, logDir, file, text, rest, lines, election };
}

/** Returns the real disk, whose renames, removals and new directories first call `before`. */
function diskWith(before: (path: string) => void): Disk {
  const disk = new FileDisk();
  for (const name of ['rename', 'remove', 'makeDirectory', 'removeDirectory'] as const) {
    const real = disk[name].bind(disk);
    disk[name] = async (first: string, second: string = first) => {
      before(second);
      await real(first, second);
    };
  }
  return disk;
}

/** Returns the fingerprints of the files in a directory, which may have been renamed. */
async function filesOf(dir: string): Promise<object> {
  return { ...(await fingerprintOf(dir)), '': null };
}

async function doctorOf(file: string): Promise<string> {
  // The test of LMDB would start a process each time.
  const machine = Object.assign(new NodeMachine(), { checkpointRefusal: async () => null });
  return (await runOkapiTool(['doctor', file], { machine })).out.join('\n');
}

test('recover makes a server the only member, and moves its previous files aside', async (t) => {
  const { dataDir, file, text, rest, lines } = await makeSurvivor(t);
  const shown = await runOkapiTool(['recover', file]);
  assert.equal(shown.exitCode, 1);
  assert.match(shown.out[1] ?? '', /^ *2 .* 0x45 +\d{4}-.* newest$/);
  assert.match(shown.errors.join(), /nothing was changed/);
  assert.equal(await readFile(file, 'utf8'), text);

  const { exitCode, errors, out } = await runOkapiTool(['recover', file, '--yes']);
  assert.equal(exitCode, 0, errors.join('\n'));
  assert.match(out.join('\n'), /previous zoo\.cfg, write .*standaloneEnabled=false into it/);
  const dynamicFile = `${file}.dynamic.30d4000000001`;
  const settings = 'reconfigEnabled=true\nstandaloneEnabled=false\n';
  assert.equal(
    await readFile(file, 'utf8'),
    `${rest}${settings}dynamicConfigFile=${dynamicFile}\n`,
  );
  assert.equal(await readFile(dynamicFile, 'utf8'), lines[1]?.trim());
  const names = await readdir(dataDir);
  const kept = names.find((name) => name.startsWith('before-recovery-')) ?? assert.fail(`${names}`);
  assert.deepEqual(names.sort(), [kept, 'myid', 'version-2']);
  assert.equal(await readFile(`${file}.${kept}`, 'utf8'), text);
  const digestOf = async (place: string): Promise<unknown> =>
    JSON.parse((await runOkapiTool(['doctor', place, '--json'])).out.at(-1) ?? '').digest;
  // Both commands remove the ephemerals, and nothing else.
  await runOkapiTool(['restore', path.join(dataDir, kept), `${dataDir}-restored`]);
  assert.equal(await digestOf(dataDir), await digestOf(`${dataDir}-restored`));
  assert.match(await doctorOf(file), /^okapi server would start/m);

  await writeFile(file, text);
  assert.match(await doctorOf(file), /server lines are ignored.*\(servers 2;/);
});

test('recover keeps the clientPortAddress of a server whose line has only a port', async (t) => {
  const { file, text, lines } = await makeSurvivor(t);
  const port = /\d+$/m.exec(lines[1]!)![0];
  const bare = text.replaceAll(';127.0.0.1:', ';');
  await writeFile(file, `${bare}clientPort=${port}\nclientPortAddress=127.0.0.1\n`);
  const { exitCode, errors } = await runOkapiTool(['recover', file, '--yes']);
  assert.equal(exitCode, 0, errors.join('\n'));
  assert.equal(await readFile(`${file}.dynamic.30d4000000001`, 'utf8'), lines[1]?.trim());
});

test('recover that is interrupted at any step can be repeated, and no server starts on a part', async (t) => {
  for (let limit = 0, isComplete = false; !isComplete; limit++) {
    const { dataDir, logDir, file, text } = await makeSurvivor(t, { hasLogDir: true });
    const before = await Promise.all([dataDir, logDir].map((it) => filesOf(`${it}/version-2`)));
    let steps = 0;
    const disk = diskWith(() => {
      if (steps++ >= limit) throw Object.assign(new Error('interrupted'), { code: 'EIO' });
    });
    await runOkapiTool(['recover', file, '--yes'], { disk });
    isComplete = steps <= limit;
    const between = await doctorOf(file);
    assert.match(
      between,
      /zxid (0x45: 31|0x30d40\w{8}: 27) znodes.*would start|recover has not completed/s,
      `step ${limit}`,
    );
    const again = await runOkapiTool(['recover', file, '--yes']);
    if (again.exitCode !== 0)
      assert.match(again.errors.join(), /needs no recovery.*start server 2$/);
    assert.match(
      await doctorOf(file),
      /zxid 0x30d40\w{8}: 27 znodes.*current 200000.*would start/s,
      `step ${limit}`,
    );
    const [kept, ...more] = (await readdir(dataDir)).filter((it) => it.startsWith('before-'));
    assert.deepEqual(more, []);
    const after = [dataDir, logDir].map((it) => filesOf(`${it}/${kept}/version-2`));
    assert.deepEqual(await Promise.all(after), before);
    assert.equal(await readFile(`${file}.${kept}`, 'utf8'), text);
    assert.match(await readFile(file, 'utf8'), /^dynamicConfigFile=/m);
  }
});

test('recover works with a zoo.cfg that cannot be replaced, and says what to write into it', async (t) => {
  const { file, text } = await makeSurvivor(t);
  const disk = diskWith((name) => {
    if (name === file) throw Object.assign(new Error('mounted'), { code: 'EBUSY' });
  });
  const { exitCode, errors } = await runOkapiTool(['recover', file, '--yes'], { disk });
  assert.equal(exitCode, 0);
  assert.match(errors.join(), /cannot change .*mounted.*write reconfigEnabled=true/);
  assert.equal(await readFile(file, 'utf8'), text);
  assert.match(await doctorOf(file), /\(servers 2;.*would start/s);
});

test('recover refuses while an election port is open and does not reply, unless it is --lost', async (t) => {
  const { file, election } = await makeSurvivor(t);
  const server = createServer((socket) => socket.destroy()).listen(election[2], '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const refused = await runOkapiTool(['recover', file, '--yes']);
  assert.equal(refused.exitCode, 1);
  assert.match(refused.errors.join(), /cannot tell whether server 3 has a leader.*--lost 3$/);
  assert.equal((await runOkapiTool(['recover', file, '--lost', 'three'])).exitCode, 2);
  assert.equal((await runOkapiTool(['recover', file, '--yes', '--lost', '3'])).exitCode, 0);
});

test('the commands that recover prints keep clientPort and clientPortAddress', async (t) => {
  const port = await freePort();
  for (const [setting, ...expected] of [
    ['', 'PORT', `${port}`],
    ['clientPortAddress=127.0.0.1', '127.0.0.1:PORT', `localhost:${port}`],
    ['clientPortAddress=localhost', 'ADDRESS:PORT', `ADDRESS:${port}`],
  ]) {
    const { file, text } = await makeSurvivor(t);
    const lines = text.replace(/;.*/g, '').replace('.3=127.0.0.1', '.3=localhost');
    await writeFile(file, `${lines}clientPort=${port}\n${setting}\n`);
    const { out } = await runOkapiTool(['recover', file, '--yes']);
    const parts = out.flatMap((line) => /member add '.*;(.*?)'/.exec(line)?.[1] ?? []);
    assert.deepEqual(parts, expected);
  }
});
