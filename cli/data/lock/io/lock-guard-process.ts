/**
 * Kills the program of `okapi lock` if that command cannot: because it was killed, which ends
 * standard input, or because it is stopped, so that the deadline passes. The argument is the
 * variable of `FamilyMarks`. The lines of the input:
 *
 *   pid <process id of the program> <socket of `FamilyMarks`>
 *   changed (processes of the program have ended)
 *   deadline <ms of process.hrtime, which all processes of a machine share>
 *
 * It prints a line when it is ready, and another when no process has the other end of descriptor 3
 * any more. `okapi lock` kills it before it releases the lock.
 */
import { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { ProcessTree } from './process-tree.ts';

// A supervisor can send these to all processes, and this one has to be the last.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2']) {
  process.on(signal, () => {});
}
process.stdout.on('error', () => {});

async function guard(variable: string): Promise<void> {
  let family = new ProcessTree({ pid: null, variable, socket: '' });
  // `okapi lock` may be gone, so the program must not outlast this process.
  process.on('uncaughtException', () => void family.kill().finally(() => process.exit(1)));
  let timer: NodeJS.Timeout | undefined;
  let deadlineMs = 0;
  const leftMs = (): number => deadlineMs - Number(process.hrtime.bigint()) / 1e6;
  // If this process was delayed, a later deadline can be waiting in the input.
  const onDeadline = (): void => {
    const due = timer;
    setImmediate(() => timer === due && void family.kill());
  };
  process.stdout.write('ready\n');
  new Socket({ fd: 3 })
    .on('error', () => {})
    .on('close', () => process.stdout.write('closed\n'))
    .resume()
    .unref();
  for await (const line of createInterface({ input: process.stdin })) {
    const [word, value, socket = ''] = line.split(' ');
    if (word === 'changed') family.running();
    else if (word === 'pid') {
      family = new ProcessTree({ pid: Number(value), variable, socket });
      family.expectKillIn(leftMs());
      family.follow();
    } else {
      clearTimeout(timer);
      deadlineMs = Number(value);
      family.expectKillIn(leftMs());
      timer = setTimeout(onDeadline, leftMs());
    }
  }
  clearTimeout(timer);
  await family.kill();
}

await guard(process.argv[2]!);
