import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { PLAIN_SOCKETS } from '../../../client/io/sockets.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { freePort } from '../../support/free-port.ts';
import { modulePath } from '../../support/repository.ts';
import type { Contestant } from './rounds.ts';

export const LIMIT = 'Limit';

/** Starts three processes of minimal-member.ts. They answer only setData. */
export async function startMinimalEnsemble(
  directory: string,
  quorumPort: number,
): Promise<Contestant> {
  mkdirSync(directory, { recursive: true });
  const ports = [await freePort(), await freePort(), await freePort()];
  const start = (id: number): ChildProcess =>
    fork(
      modulePath('test/bench/throughput/minimal-member'),
      [`${id}`, `${ports[id]}`, `${quorumPort}`, path.join(directory, `log.${id}`)],
      { execArgv: [] },
    );
  const leader = start(0);
  await nextMessage(leader);
  const children = [leader, start(1), start(2)];
  await Promise.all(children.map(nextMessage));
  const nothing = async (): Promise<void> => {};
  return {
    name: LIMIT,
    members: children.map(({ pid }, id) => ({
      address: { host: '127.0.0.1', port: ports[id]!, sockets: PLAIN_SOCKETS },
      pid: pid!,
    })),
    // As long as the root of a real run.
    znodes: {
      root: '/okapi-bench-00000000',
      dataAcl: OPEN_ACL_UNSAFE,
      prepareCase: nothing,
      cleanUpCase: nothing,
    },
    async stop() {
      await Promise.all(children.map((child) => child.kill() && once(child, 'exit')));
    },
  };
}

function nextMessage(child: ChildProcess): Promise<unknown> {
  return new Promise((resolve, reject) => {
    child.once('message', resolve);
    child.once('exit', (code) => reject(new Error(`a minimal member exited with ${code}`)));
  });
}
