/**
 * Follows docs/getting-started.md in a clone of the last commit, with two shells as the terminals.
 * A block `sh` is typed, a block `ts` is saved, and the lines of a block `text` must then appear.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { test } from 'node:test';
import { makeTempDir } from '../../support/temp-dir.ts';
import { REPOSITORY, run } from './installation.ts';

const PAGE_SERVERS = '127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183';
/** These only turn a hang into a message. The installation builds Okapi, beside other tests. */
const COMMAND_MS = 800_000;
const OUTPUT_MS = 120_000;

/** What both terminals have printed. */
class Screen extends EventEmitter {
  text = '';

  async shows(pattern: RegExp, from = 0, limitMs = OUTPUT_MS): Promise<RegExpExecArray> {
    const signal = AbortSignal.timeout(limitMs);
    for (;;) {
      const match = pattern.exec(this.text.slice(from));
      if (match !== null) return match;
      await once(this, 'text', { signal }).catch(() =>
        assert.fail(`no ${pattern} in\n${this.text}`),
      );
    }
  }

  terminal(cwd: string, env: NodeJS.ProcessEnv) {
    const shell = spawn('bash', [], { cwd, env, stdio: ['pipe', 'pipe', 'inherit'] });
    shell.stdout.setEncoding('utf8').on('data', (chunk) => {
      this.text += chunk;
      this.emit('text');
    });
    shell.stdin.write('exec 2>&1\n');
    return shell;
  }
}

/** Numbers and the width of gaps vary, and `…` stands for any text. */
function patternOf(line: string): string {
  return line
    .trim()
    .replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')
    .replace(/(?<![=\w])(0x[\da-f]+|\d+)(?=[:,\\/-]|$| {2}| \d\d:| serves| has)/g, '\\w+')
    .replace(/ +/g, ' +')
    .replaceAll('…', '.*');
}

test('each step of docs/getting-started.md prints what the page shows', async (t) => {
  const page = await readFile(`${REPOSITORY}/docs/getting-started.md`, 'utf8');
  const temp = await makeTempDir('getting-started');
  const [clone, home] = [`${temp.path}/okapi`, `${temp.path}/home`];
  await run('git', ['clone', '--quiet', '--depth=1', `file://${REPOSITORY}`, clone]);
  await mkdir(home);
  const env = {
    npm_config_cache: `${homedir()}/.npm`,
    npm_config_userconfig: `${homedir()}/.npmrc`,
    ...process.env,
    HOME: home,
    PATH: `${home}/bin:${process.env['PATH']}`,
    npm_config_prefix: home,
    npm_config_audit: 'false',
    npm_config_prefer_offline: 'true',
  };
  const screen = new Screen();
  const [first, second] = [screen.terminal(clone, env), screen.terminal(clone, env)];
  const firstEnded = once(first, 'close');
  t.after(async () => {
    first.kill();
    second.kill();
    first.stdin.end();
    await firstEnded;
    await temp.remove();
  });
  const found = (pattern: RegExp): string => pattern.exec(screen.text)?.[1] ?? '';

  let from = 0;
  let checkedLines = 0;
  for (const { 1: kind, 2: block = '', index } of page.matchAll(/^```(\w+)\n(.*?)^```/gms)) {
    if (kind === 'text') {
      for (const line of block.split('\n').filter((it) => it !== '' && it !== '…')) {
        await screen.shows(new RegExp(patternOf(line)), from);
        checkedLines++;
      }
      continue;
    }
    from = screen.text.length;
    if (block.startsWith('okapi server')) {
      // Tests use no fixed ports.
      first.stdin.write(`exec ${block.trim()} --first-port 0\n`);
      second.stdin.write(`${(await screen.shows(/export OKAPI_.*\n/))[0]}`);
      continue;
    }
    const typed =
      kind === 'ts'
        ? `cat > report.mts <<'END'\n${block}END\n`
        : block
            .replace('PID', found(/leader +process (\d+)/))
            .replace(PAGE_SERVERS, found(/serves clients at (\S+)/));
    second.stdin.write(`{\n${typed}} </dev/null; echo "step ${index}: $?"\n`);
    const [, code] = await screen.shows(new RegExp(`step ${index}: (\\d+)\\n`), from, COMMAND_MS);
    // `okapi status` exits with 3 while a member is missing.
    const expected = found(/(SIGKILL)/) && block.endsWith('okapi status\n') ? '3' : '0';
    assert.equal(code, expected, screen.text);
  }
  assert.ok(checkedLines > 20, `only ${checkedLines} lines were compared`);

  const [, one, two] =
    /token (\d+)\ndone\nworking with token (\d+)\ndone\n/.exec(screen.text) ?? [];
  assert.ok(BigInt(one!) < BigInt(two!), 'the holders follow each other, and their tokens grow');
  first.kill('SIGINT');
  await firstEnded;
  assert.equal(existsSync(found(/Data and logs are in (\S+)\. /)), false);
});
