import { ErrorCode } from '../protocol/error-code.ts';
import { CONFIG_PATH, parentPath } from '../protocol/path.ts';
import { Chroot } from './chroot.ts';
import { MultiError, multi } from './multi.ts';
import { getEphemerals } from './operations.ts';
import type { Request } from './request.ts';

type Send = <T>(request: Request<T>) => Promise<T>;

const NO_CHROOT = new Chroot('');

/**
 * A transaction that changes nothing: the check of a znode. Apache's leader would commit a multi
 * without operations also for an expired session. A check that fails is committed like any other,
 * but it is audited, so this class looks for a znode that the client may read.
 */
export class EmptyWrite {
  readonly #root: string;
  /** Everybody may read this znode, unless an operator has changed that. */
  #path: string = CONFIG_PATH;

  constructor(chroot: Chroot) {
    this.#root = chroot.toServer('/');
  }

  async commit(send: Send): Promise<void> {
    const path = this.#path;
    const result = await send(multi([{ kind: 'check', path }], NO_CHROOT));
    if (!(result instanceof MultiError)) return;
    if (result.code !== ErrorCode.NOAUTH && result.code !== ErrorCode.NONODE) throw result;
    this.#choosePath(send, path).catch(() => {});
  }

  /** A recipe may read the parent of its ephemeral znode, which it lists. */
  async #choosePath(send: Send, failed: string): Promise<void> {
    this.#path = this.#root;
    const own = await send(getEphemerals({ client: '/', server: this.#root }));
    const parents = own.map(parentPath);
    const paths = [...new Set([...parents.sort(), this.#root])];
    this.#path = paths[(paths.indexOf(failed) + 1) % paths.length]!;
  }
}
