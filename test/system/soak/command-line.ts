/** Runs command lines with `okapi` as a user does who pastes them into a shell. */
import assert from 'node:assert/strict';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { type ProgramResult, runProgram } from '../../support/program.ts';
import { PATIENCE_MS } from './members.ts';

/** @param servers those of each command that names none */
export function tryLine(servers: string, line: string): Promise<ProgramResult> {
  return runProgram({
    command: 'sh',
    args: ['-c', `okapi() { "$NODE" "$MAIN" "$@"; }; ${line}`],
    env: { NODE: process.execPath, MAIN: OKAPI_MAIN, OKAPI_SERVER: servers },
    timeoutMs: PATIENCE_MS,
  });
}

/** Resolves with the output of a line that must succeed. */
export async function runLine(servers: string, line: string): Promise<string> {
  const { exitCode, stdout, stderr } = await tryLine(servers, line);
  assert(exitCode === 0, `${line} has ended with ${exitCode}:\n${stdout.slice(-4000)}${stderr}`);
  return stdout;
}

/**
 * Resolves with the output of an undo that must write its plan. It can report a part, because the
 * application's own deletes count as missing; the caller compares the tree.
 */
export async function runUndo(servers: string, line: string): Promise<string> {
  const { exitCode, stdout, stderr } = await tryLine(servers, line);
  const isPart = exitCode === 1 && stderr.includes('--partial accepts that');
  assert(exitCode === 0 || isPart, `${line} has ended with ${exitCode}:\n${stdout}${stderr}`);
  return stdout;
}

/**
 * Runs `okapi rm -r`, which a new child may stop. Resolves with the command for the undo that it
 * prints, or with null if it has deleted nothing.
 */
export async function removeTree(servers: string, top: string): Promise<string | null> {
  const { exitCode, stdout, stderr } = await tryLine(servers, `okapi rm -r ${top}`);
  assert(exitCode === 0 || stderr.includes('that were not counted'), stderr);
  if (stdout.startsWith('deleted 0 ')) return null;
  return /^to undo: (.*)$/m.exec(stdout)?.[1] ?? assert.fail(`no undo is named: ${stdout}`);
}
