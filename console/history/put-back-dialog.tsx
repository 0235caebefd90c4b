import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { LOCKED_OUT } from '../../lib/text/acl-remedy.ts';
import { STOP_APPLICATION } from '../../lib/text/partial-tree.ts';
import { momentOptions } from '../../lib/text/undo-words.ts';
import type {
  ApiAuthoredRow,
  ApiUndoAction,
  ApiUndoCounts,
  ApiUndoFinding,
  ApiUndoLine,
  ApiUndoPlan,
  UndoTarget,
} from '../../subtree/api/undo-types.ts';
import { me, openLogin } from '../api/caller.ts';
import { hasCode, lines, post } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { navigate } from '../frame/router.ts';
import { capitalized, formatBytes, formatCount, formatNumber } from '../text/format.ts';
import { Confirm } from '../ui/confirm.tsx';
import { Button, Checkbox } from '../ui/controls.tsx';
import { Icon } from '../ui/icon.tsx';
import { Loading, Notice, PartialList, Problem } from '../ui/notices.tsx';
import { marked, Name } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { toast } from '../ui/toast.tsx';
import { AclDifference, DataDifference, isOpen } from './differences.tsx';
import { Deleters, type PlanProps, StillMissing } from './missing-znodes.tsx';
import { OpIcon } from './row-words.tsx';

export type PutBackProps = {
  readonly target: UndoTarget;
  readonly onClose: () => void;
  /** Called when the tree has changed. */
  readonly onDone?: (() => void) | undefined;
};

const KINDS = ['create', 'change', 'delete'] as const;
/** Reasons that more rights can remove. */
const OF_RIGHTS = ['unknownValue', 'maskedAcl', 'hidden'];
const NAMED_PATHS = 5;

/** Returns whether this console can take back a row. Only its client can create an ephemeral. */
export function canPutBack(row: ApiAuthoredRow): boolean {
  return (
    me.value!.console.mode === 'on' && !row.isEphemeral && !/^\/zookeeper(\/|$)/.test(row.path)
  );
}

/** The button for a row. A row that has only created znodes has nothing to put back. */
export function PutBackButton(props: {
  readonly row: ApiAuthoredRow;
  readonly look: string;
  readonly onChoose: (target: UndoTarget) => void;
}): VNode | null {
  const { counts, scope, lastZxid } = props.row;
  if (!canPutBack(props.row)) return null;
  return (
    <Button look={props.look} onClick={() => props.onChoose({ ...scope, row: lastZxid })}>
      <Icon name="undo" />
      {counts.set + counts.acl + counts.delete === 0 ? 'Revert' : 'Restore'}
    </Button>
  );
}

/** Shows the plan of an undo, and executes exactly that plan. */
export function PutBackDialog({ target: asked, onClose, onDone }: PutBackProps): VNode {
  const [chosen, setTarget] = useState<UndoTarget>();
  const target = chosen ?? asked;
  const [withoutCounters, setWithoutCounters] = useState(false);
  const query = useQuery(
    (abort) => post<ApiUndoPlan>('undo/plan', target, abort),
    [JSON.stringify(target)],
  );
  const [progress, setProgress] = useState<number>();
  const plan = query.data;
  const partial = plan !== undefined && plan.conflicts.length > 0;
  const run = async (cancelled: AbortSignal): Promise<void> => {
    const { fingerprint, path } = plan!;
    try {
      const body = {
        ...plan!.target,
        fingerprint,
        partial,
        ...(withoutCounters && { counters: false }),
      };
      for await (const line of lines<ApiUndoLine>('undo', { body })) {
        if (line.kind === 'progress') setProgress(line.done);
        else
          toast(doneText(line), {
            tone: line.differences.length > 0 ? 'warn' : 'ok',
            action: { label: 'Show', run: () => show(plan!, path) },
          });
      }
    } catch (error) {
      // A part may be done, or the znodes have changed: the new plan has what remains.
      if (!hasCode(error, 'LOST', 'LOGIN_REQUIRED')) query.reload();
      throw error;
    } finally {
      setProgress(undefined);
    }
    if (!cancelled.aborted) onDone?.();
  };
  const isRemoval = plan !== undefined && plan.counts.delete > 0;
  const verb = isRemoval && plan.counts.create + plan.counts.change === 0 ? 'Revert' : 'Restore';
  return (
    <Confirm
      title={verb}
      path={plan?.path ?? target.path}
      isWide
      action={partial && plan.steps > 0 ? `${verb} the rest` : verb}
      isDanger={isRemoval}
      isDisabled={
        plan === undefined ||
        query.isLoading ||
        plan.steps === 0 ||
        (plan.behind.length > 0 && !withoutCounters)
      }
      command={[
        ...commandOf(plan?.target ?? target, partial),
        withoutCounters && '--without-counters',
      ]}
      run={run}
      onClose={onClose}
    >
      {query.error && (
        <Problem
          error={query.error}
          retry={query.reload}
          onMoment={(zxid) =>
            setTarget({ ...target, ['to' in target ? 'to' : 'missingSince']: zxid })
          }
        />
      )}
      {query.isLoading && <Loading />}
      {plan && <Plan plan={plan} onChoose={setTarget} />}
      {plan && plan.behind.length > 0 && (
        <Notice tone="warn">
          <p>
            <strong>The counters of these znodes would decrease</strong>
          </p>
          <Findings findings={plan.behind} />
          <Checkbox checked={withoutCounters} onChange={() => setWithoutCounters(!withoutCounters)}>
            Continue, even though sequence numbers and versions will be reused
          </Checkbox>
        </Notice>
      )}
      {plan && progress !== undefined && (
        <progress
          class="history-progress"
          aria-label="Steps done"
          value={progress}
          max={plan.steps}
        />
      )}
    </Confirm>
  );
}

function Plan({ plan, onChoose }: PlanProps): VNode {
  const { live, missing } = plan;
  const whole = missing !== undefined && 'whole' in missing ? undefined : plan.whole;
  const isPart = missing !== undefined && 'lost' in missing && missing.lost.count > 0;
  const overwrites = 'overwrite' in plan.target;
  const hasKept = live.some(({ reason }) => reason === 'kept');
  const { at, counts, actions, conflicts, limits, notes, steps, isAtomic, target } = plan;
  const total = counts.create + counts.change + counts.delete;
  const when = at.wallMs === null ? <Name text={at.zxid} /> : <Time ms={at.wallMs} />;
  const canLogIn = conflicts.some(({ reason }) => OF_RIGHTS.includes(reason));
  const logIn = canLogIn && me.value!.console.logins.length > 0 && (
    <Button onClick={openLogin}>Log in with more permissions</Button>
  );
  return (
    <>
      {steps > 0 ? (
        <p>
          This will <strong>{countsText(counts, '') || 'raise counters'}</strong>,{' '}
          {'missingSince' in target ? 'to restore what is missing from' : 'to return to'} the state{' '}
          {'row' in target ? 'before' : 'at'} {when}.
        </p>
      ) : (
        <p>
          {conflicts.length + limits.length > 0 || hasKept
            ? 'Nothing can be restored.'
            : missing === undefined
              ? 'There is nothing to do: everything is as it was then.'
              : 'There is nothing to do.'}
        </p>
      )}
      {steps > 0 && (isPart || !isAtomic) && (
        <Notice tone="warn">
          <strong>{STOP_APPLICATION}</strong>
          {!isAtomic &&
            ` This takes ${formatCount(steps, 'step')}, so clients can see a partial result. If it is interrupted, repeat it to finish the rest.`}
        </Notice>
      )}
      <Deleters plan={plan} onChoose={onChoose} />
      <StillMissing plan={plan} onChoose={onChoose} />
      {whole && (
        <Notice
          tone="warn"
          action={<Button onClick={() => onChoose(whole)}>Preview full restore</Button>}
        >
          This row may be only part of what its client did in <Name text={whole.path} />.
          {!whole.deletedBy && ' A full restore also reverts all later changes there.'}
        </Notice>
      )}
      {live.length > 0 && (
        <Notice>
          <p>
            <strong>Clients have since modified these znodes</strong>
          </p>
          <Findings findings={live} />
          {'missingSince' in target && live.some(({ reason }) => reason.endsWith('filled')) && (
            <Checkbox
              checked={target.fill === true || overwrites}
              disabled={overwrites}
              onChange={() => onChoose({ ...target, fill: target.fill !== true })}
            >
              Restore the old state of the empty ones
            </Checkbox>
          )}
          {(hasKept || overwrites) && (
            <Checkbox
              checked={overwrites}
              onChange={() => onChoose({ ...target, overwrite: !overwrites })}
            >
              Replace the newer values with the old ones
            </Checkbox>
          )}
        </Notice>
      )}
      {conflicts.length > 0 && (
        <Notice tone="warn" action={logIn}>
          <p>
            <strong>These znodes will not be changed</strong>
          </p>
          <Findings findings={conflicts} />
          {canLogIn && <p>{marked(capitalized(LOCKED_OUT))}.</p>}
        </Notice>
      )}
      {actions.length > 0 && (
        <div>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
          <ul class="history-list history-plan" aria-label="Plan" tabIndex={0}>
            {actions.map((action) => (
              <Action action={action} />
            ))}
          </ul>
          {actions.length < total && (
            <PartialList>
              {formatNumber(total - actions.length)} more; the command lists all with --dry-run
            </PartialList>
          )}
        </div>
      )}
      {(limits.length > 0 || notes.length > 0) && (
        <section class="history-limits">
          <h3>Not restored</h3>
          <Findings findings={limits} />
          {notes.map((note) => (
            <p>{marked(capitalized(note.replace(/\.?$/, '.')))}</p>
          ))}
        </section>
      )}
    </>
  );
}

function Action({ action }: { readonly action: ApiUndoAction }): VNode {
  const { kind, path } = action;
  const facts = kind === 'create' && [
    !action.acl.every(isOpen) && 'with its ACL',
    action.dataLength > 0 && formatBytes(action.dataLength),
  ];
  return (
    <li>
      <div class="history-action">
        <OpIcon op={kind === 'change' ? 'set' : kind} />
        <span class="muted">{kind}</span>
        <span class="grow">
          <Name text={path} />
        </span>
        {facts && <span class="muted small number">{facts.filter(Boolean).join(' · ')}</span>}
      </div>
      {kind === 'change' && (
        <div class="stack">
          {action.data && <DataDifference {...action.data} isSet />}
          {action.acl && <AclDifference {...action.acl} />}
        </div>
      )}
    </li>
  );
}

function Findings({ findings }: { readonly findings: readonly ApiUndoFinding[] }): VNode {
  return (
    <>
      {findings.map(({ text, count, paths }) => (
        <div class="history-finding">
          {paths.slice(0, NAMED_PATHS).map((path) => (
            <p>
              <Name text={path} />: {text}.
            </p>
          ))}
          {count > NAMED_PATHS && (
            <p>The same applies to {formatNumber(count - NAMED_PATHS)} more.</p>
          )}
        </div>
      ))}
    </>
  );
}

function countsText(counts: ApiUndoCounts, ending: '' | 'd'): string {
  return KINDS.filter((kind) => counts[kind] > 0)
    .map((kind) => `${kind}${ending} ${formatCount(counts[kind], 'znode')}`)
    .join(', ');
}

function doneText({ counts, differences }: ApiUndoLine & { kind: 'done' }): string {
  return `Done: ${[countsText(counts, 'd') || 'raised counters', ...differences].join('; ')}.`;
}

function show({ actions, counts }: ApiUndoPlan, path: string): void {
  // A long plan names only the deepest of its deletes.
  const isGone =
    counts.delete > actions.length ||
    actions.some((it) => it.kind === 'delete' && it.path === path);
  navigate('data', { path: isGone ? path.slice(0, path.lastIndexOf('/')) || '/' : path });
}

function commandOf(target: UndoTarget, isPartial: boolean): (string | false)[] {
  const what =
    'row' in target
      ? [target.recursive === true && '-r', '--row', target.row]
      : momentOptions(target);
  return [
    'undo',
    target.path,
    ...what,
    target.overwrite === true && '--overwrite',
    isPartial && '--partial',
  ];
}
