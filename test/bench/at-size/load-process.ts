/**
 * Process that sends the requests of a benchmark. `forkLoad` starts it, so that this work does not
 * delay the process that measures.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { OpCode } from '../../../protocol/op-code.ts';
import { WireSession } from '../../support/wire-client.ts';
import { Load, type LoadOptions, type LoadResult } from './open-loop.ts';
import { dataOf, nodePath, RequestEncoder, scatteredNode } from './tree.ts';

/**
 * Connections for reads, and as many for multis: a read would wait for the multis of its own
 * session.
 */
const CONNECTIONS_PER_KIND = 16;
/** Every fifth request is a multi. */
const MULTI_EVERY = 5;
const CHANGES_PER_MULTI = 2;

type Options = LoadOptions & { readonly port: number; readonly nodes: number };

/** Sends reads and multis for znodes anywhere in a tree, from a process of its own. */
export async function forkLoad(options: Options): Promise<LoadResult> {
  const child = fork(fileURLToPath(import.meta.url), [JSON.stringify(options)], {
    serialization: 'advanced',
  });
  const ended = once(child, 'exit').then(([code]) => {
    throw new Error(`the load ended with exit code ${code}`);
  });
  const [result] = (await Promise.race([once(child, 'message'), ended])) as [LoadResult];
  ended.catch(() => {});
  return result;
}

async function runLoad({ port, nodes, ...options }: Options): Promise<LoadResult> {
  const encoder = new RequestEncoder();
  const connections = await Promise.all(
    Array.from({ length: 2 * CONNECTIONS_PER_KIND }, () => WireSession.open({ port })),
  );
  const isMulti = (index: number): boolean => index % MULTI_EVERY === 0;
  const frameOf = (index: number): Buffer => {
    if (!isMulti(index)) return encoder.getData(index + 1, nodePath(scatteredNode(index, nodes)));
    const steps = Array.from({ length: CHANGES_PER_MULTI }, (_, change) => {
      const node = scatteredNode(CHANGES_PER_MULTI * index + change, nodes);
      return { type: OpCode.setData, path: nodePath(node), data: dataOf(node, index) };
    });
    return encoder.multi(index + 1, steps);
  };
  const connectionOf = (index: number): WireSession =>
    connections[(isMulti(index) ? 0 : CONNECTIONS_PER_KIND) + (index % CONNECTIONS_PER_KIND)]!;
  try {
    return await Load.run(options, { connections, connectionOf, frameOf });
  } finally {
    for (const connection of connections) connection.disconnect();
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url) && process.send !== undefined) {
  const result = await runLoad(JSON.parse(process.argv[2] ?? '') as Options);
  process.send(result, () => process.disconnect());
}
