/** Differences of values and ACLs, for rows and for plans. */
import type { VNode } from 'preact';
import type { ApiAclEntry, ApiChange, ApiData } from '../../subtree/api/api-types.ts';
import { decodeText, toBytes, toText } from '../text/bytes.ts';
import { formatBytes } from '../text/format.ts';
import { visible } from '../text/visible.ts';
import { Difference } from '../ui/difference.tsx';

/** Longer binary values are not compared: their escapes would tell nobody anything. */
const MAX_BINARY_CHARACTERS = 400;
const PERMISSIONS = ['read', 'write', 'create', 'delete', 'admin'];

type Acl = readonly ApiAclEntry[];

export function ChangeDifference({ change }: { readonly change: ApiChange }): VNode {
  const { op, before, after } = change;
  if (before === 'denied' || after === 'denied') {
    return <p class="muted">An ACL denies read access to the value.</p>;
  }
  const [from, to] = [before?.data ?? null, after?.data ?? null];
  const [oldAcl, newAcl] = [before, after].map(
    (it): Acl => (it === null || it.acl === 'unknown' ? [] : it.acl),
  ) as [Acl, Acl];
  const hasAcl = op === 'acl' || (op !== 'set' && ![...oldAcl, ...newAcl].every(isOpen));
  const isUnknown = op === 'acl' ? before?.acl === 'unknown' : from === 'unknown';
  return (
    <div class="stack">
      {isUnknown && <p class="muted">The old value is lost: it is older than the logs.</p>}
      {op !== 'acl' && to === 'unknown' && (
        <p class="muted">
          The new value is lost: the ACL that protected it is older than the logs.
        </p>
      )}
      {op !== 'acl' && to !== 'unknown' && !(isUnknown && op === 'delete') && (
        <DataDifference from={from === 'unknown' ? null : from} to={to} isSet={op === 'set'} />
      )}
      {hasAcl && <AclDifference from={oldAcl} to={newAcl} />}
    </div>
  );
}

type DataProps = {
  readonly from: ApiData | 'omitted';
  readonly to: ApiData | 'omitted';
  /** Whether the znode exists on both sides. */
  readonly isSet: boolean;
};

export function DataDifference({ from, to, isSet }: DataProps): VNode {
  if (from === 'omitted' || to === 'omitted') {
    return (
      <p class="muted">
        The value is too long to compare here. Show the tree at that time to see it.
      </p>
    );
  }
  const isLong = (data: ApiData): boolean =>
    data !== null && 'base64' in data && data.base64.length > MAX_BINARY_CHARACTERS;
  if (isLong(from) || isLong(to)) {
    const sizes = (isSet ? [from, to] : [from ?? to]).map((it) => formatBytes(toBytes(it).length));
    return <p class="muted">Binary data: {sizes.join(', then ')}.</p>;
  }
  const [before, after] = [toText(from), toText(to)];
  if (before !== after) return <Difference before={before} after={after} />;
  if (!isSet) return <p class="muted">No data.</p>;
  const [old, now] = [from, to].map((it) => decodeText(toBytes(it)).encoding);
  if (old !== now)
    return (
      <p class="muted">
        The same text, from {old} to {now}.
      </p>
    );
  const nulls = from === null ? 'From null to an empty value.' : 'From an empty value to null.';
  return (
    <p class="muted">{(from === null) === (to === null) ? 'The value is unchanged.' : nulls}</p>
  );
}

export function AclDifference({ from, to }: { readonly from: Acl; readonly to: Acl }): VNode {
  const text = (acl: Acl): string => acl.map((entry) => `${entryText(entry)}\n`).join('');
  return (
    <div class="history-acl">
      <p class="muted small">ACL</p>
      <Difference before={text(from)} after={text(to)} />
    </div>
  );
}

export function isOpen({ scheme, perms }: ApiAclEntry): boolean {
  return scheme === 'world' && perms === 31;
}

/** As in `digest:bob:x  read, write`. An id cannot begin a line of its own. */
function entryText({ scheme, id, perms }: ApiAclEntry): string {
  const names = PERMISSIONS.filter((_, bit) => (perms & (1 << bit)) !== 0);
  return `${visible(`${scheme}:${id}`)}  ${names.join(', ') || 'nothing'}`;
}
