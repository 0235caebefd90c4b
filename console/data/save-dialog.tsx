import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { equalData } from '../../lib/text/equal-data.ts';
import { isJson } from '../../lib/text/is-json.ts';
import type { ApiNode } from '../../subtree/api/api-types.ts';
import { hasCode } from '../api/client.ts';
import { decodeText, toBytes } from '../text/bytes.ts';
import { formatBytes } from '../text/format.ts';
import { Confirm } from '../ui/confirm.tsx';
import { Difference } from '../ui/difference.tsx';
import { Notice } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { toast } from '../ui/toast.tsx';
import { toOperand } from './acl-words.ts';
import { mergeTexts } from './merge-texts.ts';
import { toGzip, unpacked } from './open-gzip.ts';
import { readNode, seen, sendChanges } from './requests.ts';
import { fromEditable, looksBinary, toApiData } from './value-codec.ts';

type SaveDialogProps = {
  /** The znode from which the new value was made. */
  readonly base: ApiNode;
  readonly bytes: Uint8Array;
  /** Whether the empty `bytes` stand for null. */
  readonly isNull?: boolean;
  /** The znode as it is now; null if it is gone, undefined if that is not known. */
  readonly present: ApiNode | null | undefined;
  /** Whether the data above is the content of gzip, and is compressed for saving. */
  readonly isPacked?: boolean;
  readonly onClose: () => void;
  /** Is also called if the dialog was cancelled after the request. */
  readonly onSaved: (cancelled: AbortSignal) => void;
};

/**
 * Shows the difference of a new value, and writes it. It overwrites only a version that it has
 * shown, and after a conflict only when the caller has chosen how.
 */
export function SaveDialog(props: SaveDialogProps): VNode {
  const { base, bytes, present, isPacked, onClose, onSaved } = props;
  const { path } = base;
  const [target, setTarget] = useState(present === undefined ? base : present);
  const [choice, setChoice] = useState<'merge' | 'will replace'>();
  const hasConflict = target?.stat.mzxid !== base.stat.mzxid;
  const isReplaced = target !== null && target.stat.czxid !== base.stat.czxid;
  const { before, mine, theirs, merged, encoding, oldEncoding } = useMemo(() => {
    const old = decodeText(toBytes(base.data));
    const own = decodeText(bytes);
    const other = decodeText(toBytes(target?.data ?? null));
    const texts = { base: old.text, mine: own.text, theirs: other.text };
    const isAlike = old.encoding === own.encoding && own.encoding === other.encoding;
    const canMerge =
      hasConflict && target !== null && !isReplaced && isAlike && !looksBinary(texts.base);
    return {
      ...texts,
      before: texts.base,
      merged: canMerge ? mergeTexts(texts) : null,
      encoding: own.encoding,
      oldEncoding: (target === null ? old : other).encoding,
    };
  }, [target]);
  const result = choice === 'merge' ? merged! : mine;
  const isMasked = target === null && base.acl.some((it) => it.isMasked);

  const run = async (cancelled: AbortSignal): Promise<'stay' | undefined> => {
    const written =
      choice === 'merge' ? fromEditable({ text: result, lineEnd: 'lf', encoding }) : bytes;
    const isNull = props.isNull && written.length === 0;
    const data = isNull ? null : toApiData(isPacked ? await toGzip(written) : written);
    try {
      await sendChanges([
        target === null
          ? { op: 'create', path, data, acl: base.acl }
          : { op: 'set', ...seen(path, target.stat), data },
      ]);
    } catch (error) {
      if (!hasCode(error, 'CONFLICT', 'NO_NODE', 'NODE_EXISTS')) throw error;
      const stored = await readNode({ path });
      const now = isPacked && stored !== null ? await unpacked(stored) : stored;
      if (now?.stat.mzxid === target?.stat.mzxid) throw error;
      // After a lost reply, the conflict can be with the caller's own write.
      if (now === null || !equalData(toBytes(now.data), written)) {
        setTarget(now);
        setChoice(undefined);
        return 'stay';
      }
    }
    toast(
      <>
        Saved <Name text={path} />
      </>,
    );
    onSaved(cancelled);
    return undefined;
  };
  const option = (value: 'merge' | 'will replace', label: string): VNode => (
    <label class="check">
      <input
        type="radio"
        name="choice"
        checked={choice === value}
        onChange={() => setChoice(value)}
      />
      {label}
    </label>
  );
  return (
    <Confirm
      title={hasConflict ? 'Conflict in' : 'Save'}
      path={path}
      isWide
      action="Save"
      isDisabled={hasConflict && choice === undefined}
      command={
        isPacked
          ? ['edit', path]
          : target === null
            ? ['create', '--acl', toOperand(base.acl), path, '-']
            : ['set', path, '-', '--version', `${target.stat.version}`]
      }
      onClose={onClose}
      run={run}
    >
      {!hasConflict && <Change before={before} after={mine} />}
      {hasConflict && (
        <>
          <Notice tone="bad">
            Not saved yet:{' '}
            {target === null ? (
              'another client has deleted this znode.'
            ) : (
              <>
                another client has{' '}
                {isReplaced ? 'deleted this znode and created a new one' : 'changed this value'} at{' '}
                <Time ms={target.stat.mtimeMs} show="time" />.
              </>
            )}{' '}
            Your text is kept.
          </Notice>
          <div class="grid">
            {target !== null && (
              <section class="stack" aria-label="Their change">
                <h3>Their change</h3>
                <Change before={before} after={theirs} />
              </section>
            )}
            <section class="stack" aria-label="Your change">
              <h3>Your change</h3>
              <Change before={before} after={mine} />
            </section>
          </div>
          <fieldset class="choices-of-conflict row" aria-label="What to save">
            {merged !== null && option('merge', 'Keep both changes')}
            {target !== null && option('will replace', 'Overwrite their change with my text')}
            {target === null &&
              !isMasked &&
              option(
                'will replace',
                'Recreate it with my text, as a persistent znode with its old ACL',
              )}
            {isMasked &&
              'You cannot see its full ACL. Restore it from the history, then save again.'}
          </fieldset>
          {choice !== undefined && target !== null && (
            <section class="stack" aria-label="Changes to save">
              <h3>Changes to save</h3>
              <Change before={theirs} after={result} />
            </section>
          )}
        </>
      )}
      {isPacked && <p class="muted">The value is saved as gzip.</p>}
      {isJson(before) && !isJson(result) && (
        <Notice tone="warn">The old value is valid JSON, and the new one is not.</Notice>
      )}
      {encoding !== oldEncoding && (
        <Notice tone="warn">
          The encoding changes from {oldEncoding} to {encoding}.
        </Notice>
      )}
    </Confirm>
  );
}

/** The difference of two texts; of binary values, only their sizes. */
function Change({ before, after }: { readonly before: string; readonly after: string }): VNode {
  const isLongBinary = [before, after].some((it) => it.length > 1000 && looksBinary(it));
  if (!isLongBinary || before === after) return <Difference before={before} after={after} />;
  const size = (text: string): string =>
    formatBytes(fromEditable({ text, lineEnd: 'lf', encoding: 'UTF-8' }).length);
  return (
    <p>
      Binary value: {size(after)} will replace {size(before)}.
    </p>
  );
}
