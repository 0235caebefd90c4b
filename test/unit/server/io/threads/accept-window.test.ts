import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ACCEPT_WINDOW } from '../../../../../server/io/threads/accept-window.ts';
import { HOST, startThreads } from './start-threads.ts';

const CLIENT_COUNT = 100;

/** Returns the number of connections to a port that a process has accepted, and not closed. */
function acceptedCountOf(port: number): number {
  const local = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  const LISTEN = '0A';
  // A socket in the backlog has no inode yet.
  const inodes = readFileSync('/proc/self/net/tcp', 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[1]?.endsWith(local) && fields[3] !== LISTEN && fields[9] !== '0')
    .map((fields) => fields[9]);
  return new Set(inodes).size;
}

test('a socket thread accepts no faster than the main thread decides, and loses no client', {
  skip: process.platform !== 'linux' && 'needs /proc',
}, async (t) => {
  let decidedCount = 0;
  let largestLead = 0;
  let onAllDecided = (): void => {};
  const allDecided = new Promise<void>((resolve) => {
    onAllDecided = resolve;
  });
  const { port } = await startThreads(t, 1, {
    accept: () => {
      decidedCount += 1;
      if (decidedCount % 20 === 1) {
        largestLead = Math.max(largestLead, acceptedCountOf(port) - decidedCount);
      }
      if (decidedCount === CLIENT_COUNT) onAllDecided();
      return undefined;
    },
  });
  // The main thread stands still until the system has all connections.
  const script = `let left = ${CLIENT_COUNT};
    for (let i = left; i > 0; i--) net.connect(${port}, '${HOST}', () => --left || process.exit());`;
  execFileSync(process.execPath, ['-e', script]);
  await allDecided;
  // The thread has accepted the connection with which it waits.
  assert.ok(largestLead <= ACCEPT_WINDOW + 1, `the thread is ${largestLead} connections ahead`);
});
