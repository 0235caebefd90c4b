import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiCopied, CopyBody } from '../../subtree/api/tree-types.ts';
import { post } from '../api/client.ts';
import { formatCount, formatNumber } from '../text/format.ts';
import { Confirm } from '../ui/confirm.tsx';
import { Checkbox } from '../ui/controls.tsx';
import { go } from './data-route.ts';
import { moveDrafts } from './drafts.ts';
import { useAccess } from './use-access.tsx';
import { useTransfer } from './use-transfer.tsx';

type CopyDialogProps = {
  readonly path: string;
  readonly isMove: boolean;
  readonly hasChildren: boolean;
  readonly onClose: () => void;
};

/** Copies or renames a znode or subtree, and opens the result. */
export function CopyDialog({ path: from, isMove, hasChildren, onClose }: CopyDialogProps): VNode {
  const [to, setTo] = useState(isMove ? from : `${from}-copy`);
  const [recursive, setRecursive] = useState(true);
  const isComplete = to !== from && to !== '' && !to.endsWith('/');
  const access = useAccess({ path: to, defaults: { source: 'Same as the original' } }, [recursive]);
  const body: CopyBody = { from, to, move: isMove, recursive, parents: true, ...access.body };
  const transfer = useTransfer<ApiCopied>(
    isComplete
      ? (options, abort) => access.guard(post('copy', { ...body, ...options }, abort))
      : undefined,
    [to, recursive, access.option],
  );
  const action = isMove ? 'Rename' : 'Copy';
  const planned = transfer.plan.data;
  return (
    <Confirm
      title={action}
      path={from}
      action={action}
      isDisabled={!isComplete || transfer.isBlocked || access.isBlocked}
      command={[
        isMove ? 'mv' : 'cp',
        !isMove && recursive && '-r',
        '-p',
        access.option,
        transfer.option,
        from,
        to,
      ]}
      onClose={onClose}
      run={async (cancelled) => {
        const done = await transfer.run(
          (it) => `${isMove ? 'Moved' : 'Copied'} ${counts(it)}`,
          cancelled,
        );
        if (done && isMove) await moveDrafts(from, done.to);
        if (done && !cancelled.aborted) go({ path: done.to, filter: undefined, pane: 'node' });
        return done ?? 'stay';
      }}
    >
      <label class="field">
        New path
        <input
          class="mono"
          autocapitalize="off"
          spellcheck={false}
          value={to}
          onFocus={(event) =>
            event.currentTarget.setSelectionRange(to.lastIndexOf('/') + 1, to.length)
          }
          onInput={(event) => setTo(event.currentTarget.value)}
        />
      </label>
      {access.fields}
      {isMove && (
        <p class="muted">
          The znodes are created at the new path, and deleted here. Clients and their watches do not
          follow them.
        </p>
      )}
      {!isMove && hasChildren && (
        <Checkbox checked={recursive} onChange={() => setRecursive(!recursive)}>
          Include all descendants
        </Checkbox>
      )}
      {transfer.notices}
      {/* The line is always there, so that the buttons do not move under the pointer. */}
      <p class="truncate muted" role="status">
        {planned ? `To ${isMove ? 'move' : 'copy'}: ${counts(planned)}` : '\u00a0'}
      </p>
    </Confirm>
  );
}

function counts({ created, ephemeral }: ApiCopied): string {
  const skipped = ephemeral > 0 ? `, excluding ${formatNumber(ephemeral)} ephemeral` : '';
  return formatCount(created, 'znode') + skipped;
}
