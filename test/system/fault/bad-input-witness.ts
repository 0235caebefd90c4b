import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { connect } from '../../../client/io/connect.ts';
import { SteadyWriter } from '../../support/steady-clients.ts';

/**
 * Starts a healthy client that works while other clients send invalid bytes. It fails if the server
 * is silent for two thirds of the session timeout.
 */
export async function startWitness(port: number, path = '/witness'): Promise<SteadyWriter> {
  const options = { writes: 'counter', dataBytes: 200, pauseMs: 10, mayDisconnect: false } as const;
  return SteadyWriter.begin(await connect(`127.0.0.1:${port}`), path, options);
}

/** Returns the resident memory of a process in bytes. */
export async function residentBytes(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1];
  assert.ok(kilobytes !== undefined, `process ${pid} is gone`);
  return Number(kilobytes) * 1024;
}
