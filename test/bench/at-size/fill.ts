import { OpCode } from '../../../protocol/op-code.ts';
import { WireSession } from '../../support/wire-client.ts';
import { type Acl, dataOf, nodePath, RequestEncoder, scatteredNode, upperPaths } from './tree.ts';

const STEPS_PER_MULTI = 100;
const OUTSTANDING_MULTIS = 64;
const OUTSTANDING_CHANGES = 500;

/** Makes a tree of `nodes` nodes, besides those above them, with multis one behind the other. */
export async function fillTree(
  port: number,
  nodes: number,
  { dataBytes, acl }: { readonly dataBytes?: number; readonly acl?: Acl } = {},
): Promise<void> {
  const encoder = new RequestEncoder();
  const upper = upperPaths();
  const all = upper.length + nodes;
  const multis = Math.ceil(all / STEPS_PER_MULTI);
  await pipeline(port, { count: multis, outstanding: OUTSTANDING_MULTIS }, (multi) => {
    const first = multi * STEPS_PER_MULTI;
    const count = Math.min(STEPS_PER_MULTI, all - first);
    const steps = Array.from({ length: count }, (_, i) => {
      const node = first + i - upper.length;
      const path = upper[first + i] ?? nodePath(node);
      const data = node < 0 ? Buffer.alloc(0) : dataOf(node, 0, dataBytes);
      return { type: OpCode.create, path, data };
    });
    return encoder.multi(multi + 1, steps, acl);
  });
}

/** Changes the data of `count` nodes that lie anywhere in the tree, a txn each. */
export async function changeNodes(
  port: number,
  tree: { readonly nodes: number; readonly count: number; readonly generation: number },
): Promise<void> {
  const { nodes, count, generation } = tree;
  const encoder = new RequestEncoder();
  await pipeline(port, { count, outstanding: OUTSTANDING_CHANGES }, (step) => {
    const node = scatteredNode(step + generation * count, nodes);
    return encoder.setData(step + 1, nodePath(node), dataOf(node, generation));
  });
}

/** Like `changeNodes`, but in multis, which change a large part of a tree in little time. */
export async function changeInBulk(
  port: number,
  { nodes, count, generation }: Parameters<typeof changeNodes>[1],
): Promise<void> {
  const encoder = new RequestEncoder();
  const multis = Math.ceil(count / STEPS_PER_MULTI);
  await pipeline(port, { count: multis, outstanding: OUTSTANDING_MULTIS }, (multi) => {
    const steps = Array.from({ length: STEPS_PER_MULTI }, (_, i) => {
      const node = scatteredNode(multi * STEPS_PER_MULTI + i + generation * count, nodes);
      return { type: OpCode.setData, path: nodePath(node), data: dataOf(node, generation) };
    });
    return encoder.multi(multi + 1, steps);
  });
}

/**
 * Sends requests on one connection, as many at a time as said, and resolves when all are answered.
 * Rejects on errors.
 */
async function pipeline(
  port: number,
  { count, outstanding }: { readonly count: number; readonly outstanding: number },
  frameOf: (index: number) => Buffer,
): Promise<void> {
  const connection = await WireSession.open({ port });
  let sent = 0;
  let answered = 0;
  const done = new Promise<void>((resolve, reject) => {
    const onReply = (err: number): void => {
      if (err !== 0) reject(new Error(`a request was answered with error ${err}`));
      answered++;
      if (answered === count) resolve();
      else if (sent < count) send();
    };
    const send = (): void => connection.send(frameOf(sent++), onReply);
    while (sent < Math.min(outstanding, count)) send();
  });
  try {
    await Promise.race([done, connection.lost]);
  } finally {
    connection.disconnect();
  }
}
