/** The reader and the writer of an undo on the port of the console's routes. */
import { asBuffer } from '../../lib/as-buffer.ts';
import { ErrorCode, errorCodeName } from '../../protocol/error-code.ts';
import { ApiError } from '../api/api-error.ts';
import { isApiError } from '../past/past.ts';
import { Pace } from '../tree/pace.ts';
import type { WriteOp, WriteOutcome, WriteSession } from '../tree/tree-port.ts';
import { readAll, type TreeRequest, walkTree } from '../tree/tree-walk.ts';
import { bytesOf } from './undo-goals.ts';
import type { PresentNode } from './undo-plan.ts';
import type { UndoFailure, UndoReader, UndoWriter } from './undo-tree.ts';

/** Znodes whose data is read before its size is checked. */
const UNWEIGHED_NODES = 16;

/** @param weigh is told the size of each znode that is read, and throws to end the reading */
export function portReader(request: TreeRequest, weigh: (bytes: number) => void): UndoReader {
  return {
    sync: () => request.tree.sync(),
    async nodes(paths) {
      const nodes: (PresentNode | 'hidden' | 'absent')[] = [];
      const pace = new Pace(request.clock, request.signal);
      // Each call comes after a slice of planning, or after another call.
      await new Promise<void>((resolve) => request.clock.afterTurn(resolve));
      while (nodes.length < paths.length) {
        const some = paths.slice(nodes.length, nodes.length + UNWEIGHED_NODES);
        for (const entry of await request.tree.read(some, 'acl')) {
          if (typeof entry === 'object') weigh(bytesOf(entry));
          nodes.push(entry === 'missing' ? 'absent' : entry === 'denied' ? 'hidden' : entry);
        }
        await pace.step();
      }
      return nodes;
    },
    async stats(paths) {
      await new Promise<void>((resolve) => request.clock.afterTurn(resolve));
      const entries = await readAll(request, paths, 'stat');
      return entries.map((entry) => (typeof entry === 'object' ? entry.stat : null));
    },
    async subtree(top) {
      const paths: string[] = [];
      try {
        for await (const batch of walkTree(request, { path: top, parts: 'stat' })) {
          for (const { path } of batch) {
            weigh(path.length);
            paths.push(path);
          }
        }
      } catch (error) {
        if (!isApiError(error, 'NO_NODE')) throw error;
      }
      return paths;
    },
  };
}

export function portWriter(session: WriteSession): UndoWriter {
  return {
    async multi(writes) {
      const ops = writes.map(
        (write): WriteOp =>
          'data' in write ? { ...write, data: write.data && asBuffer(write.data) } : write,
      );
      return resultsOf(await session.multi(ops), writes).map(({ stat }) => stat);
    },
    async setAcl(write) {
      const outcome = await session.setAcl(write.path, write.acl, write.version);
      return resultsOf(outcome, [write])[0]!.stat!;
    },
    failureOf(error) {
      if (error instanceof RefusedWrite) return error.failure;
      if (!(error instanceof ApiError)) return null;
      const isUnknown = error.problem.code === 'OUTCOME_UNKNOWN';
      const code = isUnknown ? ErrorCode.CONNECTIONLOSS : ErrorCode.SYSTEMERROR;
      return { code, path: null, index: 0, message: error.problem.message };
    },
  };
}

class RefusedWrite extends Error {
  override readonly name: string = 'RefusedWrite';
  readonly failure: UndoFailure;

  constructor(failure: UndoFailure) {
    super(failure.message);
    this.failure = failure;
  }
}

function resultsOf(
  outcome: WriteOutcome,
  writes: readonly { readonly path: string }[],
): Extract<WriteOutcome, { kind: 'done' }>['results'] {
  if (outcome.kind === 'done') return outcome.results;
  const { code, index } = outcome;
  const path = writes[index]?.path ?? null;
  const message = `the server has refused a write of ${path} with ${errorCodeName(code)}`;
  throw new RefusedWrite({ code, path, index, message });
}
