import { ZkError } from '../../../client/zk-error.ts';
import { ACL_COMMAND_REMEDY } from '../../../lib/text/acl-remedy.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Environment } from '../../command/environment.ts';
import { Exit } from '../../command/exit.ts';
import { shownPath } from '../../output/visible-text.ts';
import type { WalkEntry } from './read-tree.ts';

/** Znodes that are named as unreadable; further ones are only counted. */
const MAX_NAMED = 10;
/** Entries after which the output is written, so that a rare match does not wait for the end. */
const FLUSH_INTERVAL = 256;

/** Accompanies the walks of a command: shows progress, and reports what may not be read. */
export class TreeVisit {
  readonly #context: Environment;
  #count = 0;
  #deniedCount = 0;

  constructor(context: Environment) {
    this.#context = context;
  }

  /** Number of znodes that could not be read. */
  get deniedCount(): number {
    return this.#deniedCount;
  }

  /**
   * Calls `visit` with each entry, no faster than the output is read, until it returns false.
   *
   * @throws OutputClosedError, and the errors of the walk
   */
  async each(
    entries: AsyncIterable<WalkEntry>,
    visit: (entry: WalkEntry) => unknown,
  ): Promise<void> {
    const { out, progress } = this.#context;
    progress.begin('reading', null, 'znodes');
    for await (const entry of entries) {
      if (this.note(entry)) await out.drained();
      if (visit(entry) === false) break;
    }
    progress.end();
  }

  /**
   * Counts an entry. Returns whether the caller has to await `out.drained()` now.
   *
   * @throws ZkError NOAUTH if the first znode of a walk may not be read
   */
  note(entry: WalkEntry): boolean {
    const { out, progress, style } = this.#context;
    if (entry.kind === 'denied' && entry.depth === 0) {
      throw new ZkError({ code: ErrorCode.NOAUTH, path: entry.path, operation: 'read' });
    }
    if (entry.kind === 'denied' && ++this.#deniedCount <= MAX_NAMED) {
      out.error(`cannot read ${shownPath(entry.path, style)}: not permitted by the ACL`);
    }
    if (++this.#count % FLUSH_INTERVAL !== 0) {
      return entry.kind === 'node' && (entry.data?.length ?? 0) > 4096;
    }
    out.flush();
    progress.advance(this.#count);
    return true;
  }

  /** Says if the result is partial, and returns the exit code for that. */
  end(): Exit {
    if (this.#deniedCount === 0) return Exit.FINE;
    this.#context.out.error(
      `the result is partial: ${toPlural(this.#deniedCount, 'znode')} and all below may not be ` +
        `read; ${ACL_COMMAND_REMEDY}`,
    );
    return Exit.FOUND_PROBLEM;
  }
}
