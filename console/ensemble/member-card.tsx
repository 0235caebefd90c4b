import type { VNode } from 'preact';
import type { ApiDisk, ApiMember } from '../../server/ops/http/api/ensemble-types.ts';
import { isOutdated } from '../api/ensemble.ts';
import { href } from '../frame/router.ts';
import { capitalized, formatAge, formatBytes, formatCount, formatNumber } from '../text/format.ts';
import { memberLabel } from '../text/member-label.ts';
import { Icon } from '../ui/icon.tsx';
import { Status } from '../ui/notices.tsx';
import { marked, Name } from '../ui/text.tsx';
import { MemberActions, type MemberProps } from './member-actions.tsx';

export function MemberCard(props: MemberProps): VNode {
  const { member, ensemble } = props;
  const { name, state, problem, restart, version, isSelf, isOkapi, reason, repairs = [] } = member;
  const label = memberLabel(member);
  const software = version === null || isOkapi ? version : `Apache ZooKeeper ${version}`;
  const about = [software, isSelf && `${isOutdated.value ? 'served' : 'serves'} this page`]
    .filter(Boolean)
    .join(' · ');
  const isKnown = !isOutdated.value;
  return (
    <li class={`card member ${isKnown ? state : 'unknown'}`} aria-label={label}>
      <div>
        <div class="row">
          <h2 class="grow">{marked(label)}</h2>
          {member.isDrained && <span class="badge warn">drained</span>}
          {isKnown ? (
            <Role member={member} />
          ) : (
            <span class="badge">was {member.role ?? state}</span>
          )}
        </div>
        <p class="muted small member-about">{label !== name && <Name text={name} />}</p>
        <p class="muted small member-about">{marked(about)}</p>
      </div>
      {isKnown && problem !== null && <p>{marked(capitalized(`${problem}.`))}</p>}
      {isKnown && reason && <p>{marked(`Reason: ${reason.text}.`)}</p>}
      {repairs.map(({ atMs, problem: damage }) => (
        <div key={atMs}>
          <Status tone="warn">
            Repaired its data {formatAge(ensemble.wallMs - atMs)}; check its disk
          </Status>
          <p class="muted small">{marked(`The damage: ${damage}.`)}</p>
        </div>
      ))}
      {state === 'serves' && <Figures member={member} />}
      <div class="member-foot">
        {!isKnown && <Status tone="info">State unknown</Status>}
        {isKnown && state === 'serves' && (
          <div>
            <Status tone={restart.isSafe ? 'ok' : 'warn'}>
              {restart.isSafe ? 'Can be restarted now' : 'Do not restart now'}
            </Status>
            <p class="muted small">{marked(capitalized(restart.reason))}</p>
          </div>
        )}
        {isKnown && <MemberActions {...props} />}
      </div>
    </li>
  );
}

/** Returns whether a member runs, but does not serve. */
export function isWaiting({ state, isSelf, isStalled, waitsFor, reason }: ApiMember): boolean {
  return state !== 'serves' && (isSelf || isStalled === true || (waitsFor ?? reason) !== undefined);
}

function Role({ member }: { readonly member: ApiMember }): VNode {
  const { state, role, kind } = member;
  if (state === 'serves') {
    return (
      <span class={role === 'leader' ? 'badge accent' : 'badge'}>
        {role === 'leader' && <Icon name="crown" />}
        {role ?? 'serves'}
      </span>
    );
  }
  const tone = member.isStalled || (state === 'missing' && !isWaiting(member)) ? 'bad' : 'warn';
  const label = role === 'read-only' ? role : isWaiting(member) ? 'not serving' : state;
  return (
    <>
      {(kind === 'witness' || kind === 'observer') && <span class="badge">{kind}</span>}
      <span class={`badge ${tone}`}>
        <Icon name={tone} />
        {member.isStalled ? 'stalled' : label}
      </span>
    </>
  );
}

function Figures({ member }: { readonly member: ApiMember }): VNode {
  const { name, role, clientCount, lagTxns, nodeCount, disk } = member;
  if (role === 'witness') return <p class="muted">A witness votes. It has no data or clients.</p>;
  return (
    <dl class="member-figures">
      <div>
        <dt>Clients</dt>
        <dd>
          {clientCount === null ? (
            <Unknown />
          ) : (
            <a href={href('clients', { server: name })} title={`Clients of ${memberLabel(member)}`}>
              {formatNumber(clientCount)}
            </a>
          )}
        </dd>
      </div>
      {role === 'leader' || role === 'standalone' ? (
        <div>
          <dt>Znodes</dt>
          <dd>{nodeCount === null ? <Unknown /> : formatNumber(nodeCount)}</dd>
        </div>
      ) : (
        <div title="Transactions behind the leader">
          <dt>Lag</dt>
          <dd>{lagTxns === null ? <Unknown /> : formatCount(lagTxns, 'txn')}</dd>
        </div>
      )}
      <div>
        <dt>Disk</dt>
        <Disk disk={disk} />
      </div>
    </dl>
  );
}

function Disk({ disk }: { readonly disk: ApiDisk | null }): VNode {
  const { usedBytes = null, freeBytes = null } = disk ?? {};
  return (
    <dd>
      {usedBytes !== null && formatBytes(usedBytes)}
      {freeBytes !== null && <span class="disk-free">{formatBytes(freeBytes)} free</span>}
      {usedBytes === null && freeBytes === null && <Unknown />}
    </dd>
  );
}

function Unknown(): VNode {
  return (
    <span class="muted" role="img" aria-label="unknown" title="Unknown">
      –
    </span>
  );
}
