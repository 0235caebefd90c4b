import { MultiError } from '../../client/multi.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError } from '../../client/zk-error.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { ROOT_PATH } from '../../protocol/path.ts';
import type { PresentNode, PresentStat } from '../../znodes/undo/undo-plan.ts';
import type { AclWrite, UndoWrite } from '../../znodes/undo/undo-steps.ts';
import {
  mapInFlight,
  type UndoCheck,
  type UndoFailure,
  type UndoReader,
  type UndoWriter,
} from '../../znodes/undo/undo-tree.ts';
import { ClientTree } from '../node/client-tree.ts';
import { walkEntries } from '../node/read-tree.ts';

/** The present tree of `okapi undo`. Methods reject with ZkError. */
export class SessionUndoTree implements UndoReader, UndoWriter {
  readonly #client: OkapiClient;

  constructor(client: OkapiClient) {
    this.#client = client;
  }

  async sync(): Promise<void> {
    await this.#client.sync(ROOT_PATH);
  }

  nodes(paths: readonly string[]): Promise<(PresentNode | 'hidden' | 'absent')[]> {
    return mapInFlight(paths, (path) => this.#node(path));
  }

  stats(paths: readonly string[]): Promise<(PresentStat | null)[]> {
    return mapInFlight(paths, async (path) => {
      const listed = await orRefusal(this.#client.getACL(path));
      return typeof listed === 'object' ? listed.stat : null;
    });
  }

  async subtree(path: string): Promise<string[]> {
    const paths: string[] = [];
    try {
      for await (const entry of walkEntries(ClientTree.of(this.#client), { path, parts: 'stat' })) {
        paths.push(entry.path);
      }
    } catch (error) {
      if (!isZkError(error, ErrorCode.NONODE)) throw error;
    }
    return paths;
  }

  async multi(writes: readonly (UndoWrite | UndoCheck)[]): Promise<(PresentStat | null)[]> {
    const client = this.#client;
    // The longest value fits only into a request without the headers of a multi.
    const only = writes.length === 1 ? writes[0] : undefined;
    if (only?.kind === 'setData') return [await client.setData(only.path, only.data, only.version)];
    if (only?.kind === 'create') {
      const { kind: _, path, data, ...options } = only;
      return [(await client.createWithStat(path, data, options)).stat];
    }
    return (await client.multi(writes)).map((result) => ('stat' in result ? result.stat : null));
  }

  setAcl({ path, acl, version }: AclWrite): Promise<PresentStat> {
    return this.#client.setACL(path, acl, version);
  }

  failureOf(error: unknown): UndoFailure | null {
    if (!isZkError(error)) return null;
    const { code, path, message } = error;
    return { code, path, message, index: error instanceof MultiError ? error.index : 0 };
  }

  async #node(path: string): Promise<PresentNode | 'hidden' | 'absent'> {
    const client = this.#client;
    // After a delete most znodes are absent. The reads below would create two errors for each.
    if ((await orRefusal(client.exists(path))) === null) return 'absent';
    const [read, listed] = await Promise.all([
      orRefusal(client.getData(path)),
      orRefusal(client.getACL(path)),
    ]);
    if (read === 'absent' || listed === 'absent') return 'absent';
    if (listed === 'hidden') return 'hidden';
    if (read === 'hidden') return { data: 'unknown', ...listed };
    // Each version belongs to the value that was read with it.
    const stat = { ...read.stat, aversion: listed.stat.aversion };
    return { data: read.data, acl: listed.acl, stat };
  }
}

/** Turns the errors NONODE and NOAUTH into values. */
async function orRefusal<T>(reply: Promise<T>): Promise<T | 'absent' | 'hidden'> {
  try {
    return await reply;
  } catch (error) {
    if (isZkError(error, ErrorCode.NONODE)) return 'absent';
    if (isZkError(error, ErrorCode.NOAUTH)) return 'hidden';
    throw error;
  }
}
