import type { TurnClock } from '../../../lib/clock.ts';
import type { ACL, Stat } from '../../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { userOfIds } from '../../../subtree/tree/acls.ts';
import type { TreePort } from '../../../subtree/tree/tree-port.ts';
import type { TreeRequest } from '../../../subtree/tree/tree-walk.ts';

/** Simulated time that a read takes. */
const READ_MS = 0.1;

/** Returns a request on a tree in which every path exists. It counts the reads of each turn. */
export function modelRequest(
  childrenOf: (path: string) => readonly string[],
  acl: readonly ACL[] = [],
): TreeRequest & { clock: TurnClock; readsByTurn: number[] } {
  const readsByTurn = [0];
  let nowMs = 0;
  const statOf = (path: string) =>
    ({
      numChildren: childrenOf(path).length,
      dataLength: 0,
      version: 0,
      ephemeralOwner: INT64_ZERO,
    }) as Stat;
  const tree: TreePort = {
    maxRequestBytes: 1 << 20,
    user: async () => userOfIds([]),
    permits: async () => true,
    sync: async () => {},
    openState: async () => 'it is a model',
    canRaise: async () => false,
    lastZxid: () => INT64_ZERO,
    node: async () => 'missing',
    async read(paths) {
      nowMs += READ_MS;
      readsByTurn.push(readsByTurn.pop()! + 1);
      return paths.map((path) => ({ stat: statOf(path), data: null, acl }));
    },
    children: async (path) => ({ names: childrenOf(path), stat: statOf(path) }),
    write: (work) =>
      work({
        id: INT64_ZERO,
        multi: async (ops) => ({
          kind: 'done',
          zxid: INT64_ZERO,
          results: ops.map(({ path }) => ({ path, stat: null })),
        }),
        setAcl: () => Promise.reject(new Error('the model has no ACLs to set')),
      }),
  };
  const clock = {
    monotonicMs: () => nowMs,
    afterTurn: (callback: () => void) => {
      readsByTurn.push(0);
      setImmediate(callback);
    },
  } as TurnClock;
  return { tree, clock, signal: new AbortController().signal, readsByTurn };
}
