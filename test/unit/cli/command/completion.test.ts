import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { needsPosix } from '../../../support/platform.ts';
import { inRepository } from '../../../support/repository.ts';
import { runOkapi } from '../../../support/run-okapi.ts';
import { runOkapiTool } from '../../../support/tool-run.ts';

const MAIN = inRepository('dist/cli/main.js');

/** Runs a script of bash in which `okapi` is this build, for a German user of zsh. */
async function bash(script: string): Promise<string> {
  const bin = await mkdtemp(path.join(tmpdir(), 'okapi-completion-'));
  try {
    const program = `#!/bin/sh\nexec '${process.execPath}' '${MAIN}' "$@"\n`;
    await writeFile(path.join(bin, 'okapi'), program, { mode: 0o755 });
    const env = { PATH: `${bin}:${process.env['PATH']}`, SHELL: '/bin/zsh', LANG: 'de_DE.UTF-8' };
    return (await promisify(execFile)('bash', ['--norc', '-c', script], { env })).stdout;
  } finally {
    await rm(bin, { recursive: true });
  }
}

test('the script for bash completes commands, options and choices', {
  skip: needsPosix('bash'),
}, async () => {
  const printed = await bash(`
    eval "$(okapi completion bash)"
    tab() { COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _okapi_yargs_completions; echo "\${COMPREPLY[*]}"; }
    tab okapi start; tab okapi txnlog ''; tab okapi get /a --se; tab okapi server --log ''; tab okapi server ''`);
  assert.equal(printed, 'start start-foreground\ndump verify chop\n--server\njson text\n\n');
});

test('messages of yargs do not depend on the locale', async () => {
  const env = { LC_ALL: 'de_DE.UTF-8' };
  assert.match(
    (await runOkapi(['get', '/a', '--jsno'], { env })).stderr,
    /^unknown option: --jsno/,
  );
});

test('yargs parses a line in a working directory that has been deleted', {
  skip: needsPosix('bash'),
}, async () => {
  assert.match(await bash('cd "$(mktemp -d)" && rmdir "$PWD" && okapi version'), /\d+\.\d+\.\d+/);
});

test('okapi completion prints the script of the named shell, and leaves SHELL as it is', async () => {
  const before = process.env['SHELL'];
  const scriptOf = async (shell: string) =>
    (await runOkapiTool(['completion', shell])).out.join('\n');
  assert.match(await scriptOf('zsh'), /^#compdef okapi.*SHELL=zsh okapi .*words\[1,CURRENT\]/s);
  assert.match(
    await scriptOf('fish'),
    /SHELL=fish okapi .*commandline -opc.*^complete -c okapi /ms,
  );
  assert.equal((await runOkapiTool(['completion', 'csh'])).exitCode, 2);
  assert.equal(process.env['SHELL'], before);
});
