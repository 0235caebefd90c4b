/** The parts of a plan that say who has deleted what, and what will still be missing. */
import type { ComponentChildren, VNode } from 'preact';
import { RESTART_OWNERS } from '../../lib/text/undo-words.ts';
import type {
  ApiBySession,
  ApiSessionShare,
  ApiUndoPlan,
  UndoTarget,
} from '../../subtree/api/undo-types.ts';
import { formatCount } from '../text/format.ts';
import { Button, Checkbox, LinkButton } from '../ui/controls.tsx';
import { Notice } from '../ui/notices.tsx';
import { marked, Name } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { addToZxid } from './entry.ts';
import { Who } from './row-words.tsx';

export type PlanProps = {
  readonly plan: ApiUndoPlan;
  readonly onChoose: (target: UndoTarget) => void;
};

const NAMED_SESSIONS = 10;

/** The sessions whose deletes are reverted. The caller can leave out each of them. */
export function Deleters({
  plan: { target, deleters, missing },
  onChoose,
}: PlanProps): VNode | null {
  if (!('missingSince' in target) || deleters === undefined) return null;
  const { except = [] } = target;
  const excepted = missing && 'lost' in missing ? missing.excepted : undefined;
  if (deleters.count + (excepted?.count ?? 0) === 0) return null;
  const choice = (share: ApiSessionShare): VNode => {
    const session = share.session!;
    const others = except.filter((it) => it !== session);
    const isRestored = others.length === except.length;
    return (
      <Checkbox
        key={session}
        checked={isRestored}
        disabled={share.session === null}
        onChange={() => onChoose({ ...target, except: isRestored ? [...others, session] : others })}
      >
        <Deleted share={share} />
      </Checkbox>
    );
  };
  return (
    <Notice>
      <p>
        <strong>Who deleted what.</strong> Exclude the application’s own deletes.
      </p>
      <Sessions part={deleters} show={choice} />
      {excepted && <Sessions part={excepted} show={choice} />}
    </Notice>
  );
}

export function StillMissing({ plan: { missing }, onChoose }: PlanProps): VNode | null {
  if (missing === undefined) return null;
  const doubts = missing.unchecked.map((why) => (
    <Notice tone="warn">More may be missing: {marked(why)}.</Notice>
  ));
  if (!('lost' in missing)) return <>{doubts}</>;
  const { path, lost, whole, other, emptied, ephemeral } = missing;
  const offer = (share: ApiSessionShare): VNode => {
    const { session, first, last } = share;
    const deletes = { path: share.path, to: addToZxid(first.zxid, -1), until: last.zxid };
    return (
      <p>
        <Deleted share={share} />{' '}
        {session !== null && session !== '0x0' && (
          <LinkButton onClick={() => onChoose({ ...deletes, deletedBy: session })}>
            Preview restoring these
          </LinkButton>
        )}
      </p>
    );
  };
  return (
    <>
      {lost.count > 0 && (
        <Notice
          tone="warn"
          action={whole && <Button onClick={() => onChoose(whole)}>Preview full restore</Button>}
        >
          <p>
            <strong>
              This is a partial restore: <Name text={path} /> will lack{' '}
              {formatCount(lost.count, 'znode')}
            </strong>
          </p>
          <Sessions part={lost} show={offer} />
        </Notice>
      )}
      {ephemeral.count > 0 && (
        <Notice tone="warn">
          <p>
            <strong>{formatCount(ephemeral.count, 'ephemeral znode')} will be missing.</strong>{' '}
            {RESTART_OWNERS}:
          </p>
          <Sessions
            part={ephemeral}
            show={({ session, author, example, count }) => (
              <p>
                <Who row={{ session: session!, author }} />: <Name text={example} />
                {count > 1 && ` and ${formatCount(count - 1, 'other')}`}
              </p>
            )}
          />
        </Notice>
      )}
      {emptied.count > 0 && (
        <Notice tone="warn">
          <p>
            <strong>Deleted with a value, then recreated empty</strong>
          </p>
          <Sessions part={emptied} show={offer} />
        </Notice>
      )}
      {other.count > 0 && (
        <Notice>
          <p>
            <strong>Other recent deletes, which this does not revert</strong>
          </p>
          <Sessions part={other} show={offer} />
        </Notice>
      )}
      {doubts}
    </>
  );
}

function Sessions(props: {
  readonly part: ApiBySession;
  readonly show: (share: ApiSessionShare) => ComponentChildren;
}): VNode {
  const more = props.part.sessionCount - NAMED_SESSIONS;
  return (
    <div class="history-finding">
      {props.part.sessions.slice(0, NAMED_SESSIONS).map(props.show)}
      {more > 0 && (
        <p>{formatCount(more, 'more session')}; run the command with --dry-run to list all.</p>
      )}
    </div>
  );
}

function Deleted({ share }: { readonly share: ApiSessionShare }): VNode {
  const { session, author, count, path, first, last } = share;
  return (
    <span>
      {count > 1 && `${formatCount(count, 'znode')} in `}
      <Name text={path} />
      {session === null ? (
        ', after the end of the files'
      ) : (
        <>
          , by <Who row={{ session, author }} />, <Time ms={first.wallMs!} />
          {last.wallMs! - first.wallMs! >= 1000 && (
            <>
              {' to '}
              <Time ms={last.wallMs!} />
            </>
          )}
        </>
      )}
    </span>
  );
}
