/** keepalived itself checks the configurations whose mistakes `okapi vip lint` names. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import type { Diagnostic } from '../../../vip/config/diagnostics.ts';
import { loadConfig } from '../../../vip/config/load-config.ts';
import { SYSTEM_CONFIG_FILES } from '../../../vip/io/system-config-files.ts';
import { runProgram, skipUnless } from '../../support/program.ts';

const VECTORS = path.resolve(import.meta.dirname, '../../../../test/support/vectors/keepalived');
const isInstalled = spawnSync('keepalived', ['-v']).error === undefined;
const skip = skipUnless(isInstalled && process.getuid?.() === 0, 'needs root and keepalived');

/** What the lines after a misunderstood block lead to. */
const CONSEQUENCE = /^(?:Unknown keyword|Unexpected '\{'|Extra '\}')/;
/** Messages about this machine, not about the file. */
const SURROUNDINGS = /doesn't exist|default user|is deprecated/;

/** Returns the messages of `keepalived -t` by line, in a network namespace without interfaces. */
async function complaintsOf(file: string): Promise<ReadonlyMap<number, string>> {
  const { stdout, stderr } = await runProgram({
    command: 'unshare',
    args: ['--net', 'keepalived', '-t', '-f', file, '-i', 'ka1'],
    timeoutMs: 20_000,
  });
  const messages = [...`${stdout}\n${stderr}`.matchAll(/Line (\d+)\) (.*)$/gm)];
  return new Map(
    messages
      .filter(([, , text = '']) => !SURROUNDINGS.test(text))
      .map(([, line, text = '']) => [Number(line), text]),
  );
}

/** Whether keepalived loses its way in the lines after a remark. */
function isMisunderstoodBlock({ instead }: Diagnostic): boolean {
  return instead === 'the block is skipped' || instead === 'the block begins in the next line';
}

test('okapi vip lint has a remark for each line that keepalived reports', { skip }, async () => {
  let count = 0;
  for (const name of readdirSync(VECTORS).filter((it) => it.endsWith('.conf'))) {
    const file = path.join(VECTORS, name);
    const { diagnostics } = await loadConfig(file, {
      hostName: 'ka1',
      files: SYSTEM_CONFIG_FILES,
      environmentVariable: () => undefined,
    });
    for (const [line, text] of await complaintsOf(file)) {
      const isNamed = diagnostics.some(
        (diagnostic) =>
          diagnostic.place?.line === line ||
          (isMisunderstoodBlock(diagnostic) &&
            diagnostic.place!.line < line &&
            CONSEQUENCE.test(text)),
      );
      assert.ok(isNamed, `${name}:${line}: ${text}`);
      count++;
    }
  }
  // Otherwise keepalived's messages have another form.
  assert.ok(count > 30, `keepalived reported ${count} lines`);
});
