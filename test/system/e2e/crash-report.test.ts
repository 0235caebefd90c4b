/** Stack traces of the bundle name source files. A preloaded script plants the fault. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { freePort } from '../../support/free-port.ts';
import { runProgram } from '../../support/program.ts';
import { inRepository } from '../../support/repository.ts';
import { makeFolder } from '../../support/temp-dir.ts';

const THROW = `() => { throw new Error('planted'); }`;
/** The error has the stack of the call, and nothing can catch it. */
const THROW_LATER = `() => { const e = new Error('planted'); process.nextTick(() => { throw e; }); }`;
const NET = `process.getBuiltinModule('node:net')`;

/** Runs a copy of the bundle after `preload`, and returns its output. */
async function reportOf(preload: string, ...args: readonly string[]): Promise<string> {
  const cwd = makeFolder('crash (é)');
  for (const file of ['package.json', 'dist/cli/main.js', 'dist/cli/bundle']) {
    cpSync(inRepository(file), path.join(cwd, file), { recursive: true });
  }
  const option = `--import=data:text/javascript,${encodeURIComponent(preload)}`;
  const { exitCode, stdout, stderr } = await runProgram({
    command: process.execPath,
    args: [option, 'dist/cli/main.js', ...args],
    cwd,
    timeoutMs: 60_000,
  });
  assert.equal(exitCode, 1, stdout + stderr);
  return (stdout + stderr).replaceAll('\\n', '\n');
}

function assertPointsAt(report: string, code: RegExp): void {
  const [, file, line] = /^ +at (?:.* \()?([\w/-]+\.ts):(\d+)/m.exec(report) ?? assert.fail(report);
  assert.match(readFileSync(inRepository(file!), 'utf8').split('\n')[Number(line) - 1]!, code);
  assert.doesNotMatch(report, /^ +at .*bundle\/[\w-]+\.js:/m);
}

async function serverReportOf(preload: string): Promise<string> {
  return reportOf(
    preload,
    'server',
    '-DclientPortAddress=127.0.0.1',
    `${await freePort()}`,
    'data',
  );
}

test('the crash of a server names the source file and line', async () => {
  const report = await serverReportOf(`${NET}.Server.prototype.listen = ${THROW_LATER}`);
  assert.match(report, /unexpected error; exiting/);
  assertPointsAt(report, /\.listen\(/);
});

for (const [kind, fault] of [
  ['a caught', THROW],
  ['an uncaught', THROW_LATER],
]) {
  test(`${kind} bug in a command names the source file and line`, async () => {
    const preload = `const { parse } = JSON;
      JSON.parse = (text) => (/at okapiVersion/.test(Error().stack) && (${fault})(), parse(text));`;
    assertPointsAt(await reportOf(preload, 'version'), /JSON\.parse/);
  });
}

for (const [what, change] of [
  ['removed', 'rmSync(map)'],
  ['replaced', 'writeFileSync(map, fs.readFileSync(map))'],
]) {
  test(`a crash names the position in the bundle if the map was ${what} since the start`, async () => {
    const report = await serverReportOf(`import fs from 'node:fs';
      const map = 'dist/cli/bundle/server-script.js.map';
      ${NET}.Server.prototype.listen = () => { fs.existsSync(map) && fs.${change}; (${THROW_LATER})(); }`);
    assert.match(report, /planted.*server-script\.js:\d+:\d+/s);
  });
}
