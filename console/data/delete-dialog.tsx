import type { VNode } from 'preact';
import { isBelow } from '../../lib/text/znode-path.ts';
import type { ApiStat } from '../../subtree/api/api-types.ts';
import type { ApiChanged } from '../../subtree/api/tree-types.ts';
import { hasCode } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { formatBytes, formatCount } from '../text/format.ts';
import { Confirm } from '../ui/confirm.tsx';
import { Loading, Notice, Problem } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { toast } from '../ui/toast.tsx';
import { go, hasHistory, readDataRoute } from './data-route.ts';
import { parentOf, sharedTop, topsOf } from './paths.ts';
import { putBack } from './put-back.tsx';
import { readNode, readSizes, seen, sendChanges } from './requests.ts';

const MAX_LISTED = 8;
const IN_FLIGHT = 4;

/** A subtree as it was counted. The server deletes nothing if it has grown since. */
type Subtree = {
  readonly path: string;
  readonly stat: ApiStat;
  readonly count: number;
  readonly bytes: number;
  readonly ephemeralCount: number;
  /** Whether a part of it could not be counted. */
  readonly isPartial: boolean;
};

type DeleteDialogProps = {
  readonly paths: readonly string[];
  readonly onClose: () => void;
  readonly onDone?: () => void;
};

/** Counts subtrees, deletes them, and offers the way back. */
export function DeleteDialog({ paths, onClose, onDone }: DeleteDialogProps): VNode {
  const tops = topsOf(paths);
  const counted = useQuery((abort) => countSubtrees(tops, abort), []);
  const subtrees = counted.data ?? [];
  const count = subtrees.reduce((sum, it) => sum + it.count, 0);
  const ephemeralCount = subtrees.reduce((sum, it) => sum + it.ephemeralCount, 0);
  const isPartial = subtrees.some((it) => it.isPartial);
  const run = async (cancelled: AbortSignal): Promise<void> => {
    const changed = await sendChanges(
      subtrees.map((it) => ({
        op: 'delete',
        ...seen(it.path, it.stat),
        recursive: true,
        count: it.count,
      })),
    ).catch((error) => {
      if (hasCode(error, 'CONFLICT', 'NOT_EMPTY', 'NO_NODE')) counted.reload();
      throw error;
    });
    reportDeletion(tops, changed);
    if (cancelled.aborted) return;
    const shown = tops.find((it) => isBelow(readDataRoute().path, it));
    if (shown !== undefined) go({ path: parentOf(shown) });
    onDone?.();
  };
  return (
    <Confirm
      title={tops.length === 1 ? 'Delete' : 'Delete the selection'}
      path={tops.length === 1 ? tops[0] : undefined}
      action={count === 0 ? 'Delete' : `Delete ${formatCount(count, 'znode')}`}
      isDanger
      isDisabled={count === 0 || isPartial}
      command={
        tops.length > MAX_LISTED ? undefined : ['rm', count > subtrees.length && '-r', ...tops]
      }
      onClose={onClose}
      run={run}
    >
      {counted.isLoading && <Loading />}
      {counted.error && <Problem error={counted.error} retry={counted.reload} />}
      {counted.data?.length === 0 && <Notice>Another client has already deleted it.</Notice>}
      <ul class="plain-list">
        {subtrees.slice(0, MAX_LISTED).map((it) => (
          <li class="row" key={it.path}>
            <span class="grow">
              <Name text={it.path} />
            </span>
            <span class="muted">
              {formatCount(it.count, 'znode')}, {formatBytes(it.bytes)}
            </span>
          </li>
        ))}
        {subtrees.length > MAX_LISTED && (
          <li class="muted">and {formatCount(subtrees.length - MAX_LISTED, 'more subtree')}</li>
        )}
      </ul>
      {isPartial && (
        <Notice tone="warn">
          Cannot count these znodes: you lack read permission on some, or there are too many. Use
          another login, or the command line.
        </Notice>
      )}
      {ephemeralCount > 0 && (
        <Notice tone="warn">
          {count > 1 && `This includes ${formatCount(ephemeralCount, 'ephemeral znode')}. `}
          An ephemeral znode cannot be restored, and its client may continue as if it still held it.
        </Notice>
      )}
      {count > 0 && (
        <p class="muted">
          {hasHistory()
            ? 'Persistent znodes can be restored for as long as they are in the history.'
            : 'This console has no history, so it cannot restore them. Export them first.'}
        </p>
      )}
    </Confirm>
  );
}

async function countSubtrees(tops: readonly string[], abort: AbortSignal): Promise<Subtree[]> {
  if (tops.includes('/')) throw new Error('cannot delete /: it is the root; select its children');
  const subtrees: Subtree[] = [];
  for (let start = 0; start < tops.length; start += IN_FLIGHT) {
    const reads = tops.slice(start, start + IN_FLIGHT).map((path) => readNode({ path }, abort));
    for (const node of await Promise.all(reads)) {
      if (node === null) continue;
      const { path, stat } = node;
      const sizes = stat.numChildren > 0 ? await readSizes({ path, limit: 1 }, abort) : undefined;
      const { count, bytes } = sizes?.total ?? { count: 1, bytes: stat.dataLength };
      const isPartial = sizes !== undefined && (sizes.denied > 0 || sizes.endedBy !== 'end');
      const ephemeralCount = sizes?.ephemeral ?? Number(stat.ephemeralOwner !== '0x0');
      subtrees.push({ path, stat, count, bytes, ephemeralCount, isPartial });
    }
  }
  return subtrees;
}

function reportDeletion(tops: readonly string[], { results, lastZxid }: ApiChanged): void {
  const count = results.reduce((sum, it) => sum + it.count, 0);
  const path = sharedTop(tops);
  const run = (): void => putBack({ path, recursive: true, row: lastZxid });
  toast(
    `Deleted ${formatCount(count, 'znode')}`,
    hasHistory() ? { action: { label: 'Restore', run } } : {},
  );
}
