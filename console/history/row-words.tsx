/** What a row has done, and who has made it. */
import type { VNode } from 'preact';
import { actionDoubt } from '../../lib/text/action-doubt.ts';
import { countOf } from '../../lib/text/repeats.ts';
import type { ApiOp } from '../../subtree/api/api-types.ts';
import type { ApiAuthoredRow, ApiRows } from '../../subtree/api/undo-types.ts';
import { me, openLogin } from '../api/caller.ts';
import { href } from '../frame/router.ts';
import { formatCount, formatNumber } from '../text/format.ts';
import { LinkButton } from '../ui/controls.tsx';
import { Icon, type IconName } from '../ui/icon.tsx';
import { marked, Name, User } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { addToZxid } from './entry.ts';

type RowProps = { readonly row: ApiAuthoredRow };

export const VERBS: Readonly<Record<ApiOp, string>> = {
  delete: 'Deleted',
  set: 'Changed',
  create: 'Created',
  acl: 'Set the ACL of',
};
const ICONS: Readonly<Record<ApiOp, IconName>> = {
  delete: 'trash',
  set: 'edit',
  acl: 'lock',
  create: 'plus',
};
const CAUSES = {
  client: undefined,
  'session end': 'session ended',
  container: 'empty container',
  ttl: 'TTL expired',
} as const;

export function OpIcon({ op }: { readonly op: ApiOp }): VNode {
  return (
    <span class={`op-icon op-${op}`}>
      <Icon name={ICONS[op]} />
    </span>
  );
}

/** As in "Deleted /app and 213 znodes below it". */
export function What({ row }: RowProps): VNode {
  const ops = (Object.keys(VERBS) as ApiOp[]).filter((op) => row.counts[op] > 0);
  const op = ops[0]!;
  const count = countOf(row);
  const path = <Name text={row.path} />;
  const hasTop = op !== 'set' && row.changes.some((it) => it.path === row.path);
  const parts = ops.map((it) => {
    const verb = it === op ? VERBS[it] : VERBS[it].replace(/^./, (first) => first.toLowerCase());
    return `${verb} ${formatNumber(row.counts[it])}`;
  });
  const doubt = actionDoubt(row.action);
  const cause = CAUSES[row.cause] ?? (row.isEphemeral ? 'ephemeral' : undefined);
  return (
    <span class="history-what">
      <OpIcon op={row.move ? 'set' : op} />
      <span>
        {row.move ? (
          <>
            Moved {formatCount(row.counts.delete, 'znode')} from <Name text={row.move.from} /> into{' '}
            <Name text={row.move.into} />
          </>
        ) : ops.length > 1 ? (
          <>
            {parts.join(', ')} in {path}
          </>
        ) : count === 1 || hasTop ? (
          <>
            {VERBS[op]} {path}
            {count > 1 && ` and ${formatCount(count - 1, 'znode')} below it`}
          </>
        ) : (
          <>
            {VERBS[op]} {formatCount(count, 'znode')} in {path}
          </>
        )}{' '}
        {cause && <span class="badge">{cause}</span>}
        {row.whole && <span class="badge">may be partial</span>}
        {row.repeats && (
          <span class="badge">
            last of {formatNumber(row.repeats.count)} since{' '}
            <Time ms={row.repeats.firstWallMs} show="time" />
          </span>
        )}
        {doubt && <span class="history-doubt muted small">{doubt}</span>}
      </span>
    </span>
  );
}

type WhoProps = { readonly row: Pick<ApiAuthoredRow, 'session' | 'author'> };

/** The users and the address of the client; otherwise its session. */
export function Who({ row: { session, author } }: WhoProps): VNode {
  if (session === '0x0') return <span class="history-who muted">the server</span>;
  const isSuper = author?.users.some(({ scheme }) => scheme === 'super') === true;
  const hasToken = author?.users.some(({ scheme }) => scheme === 'token') === true;
  // The server gives the identity `super` in addition to the login that has proven it.
  const users = (author?.users ?? []).filter(
    ({ scheme, name }) =>
      scheme !== 'super' && scheme !== 'token' && !(isSuper && name === 'super'),
  );
  const address = author?.address ?? null;
  const hasUser = isSuper || hasToken || users.length > 0;
  return (
    <span class="history-who">
      {isSuper ? 'the super user ' : hasToken && 'the operator '}
      {users.map(({ scheme, name }) => (
        <>
          <User id={`${scheme}:${name}`} />{' '}
        </>
      ))}
      <span class="muted">
        {address === null ? 'session ' : hasUser && 'at '}
        <Name text={address ?? session} />
      </span>
    </span>
  );
}

/** One line on why authors are missing; nothing if none is. */
export function AuthorsNote({ list }: { readonly list: ApiRows }): VNode | null {
  const { authorsRemedy, unasked } = list;
  if (authorsRemedy === null && unasked.length === 0) return null;
  const canLogIn = authorsRemedy !== null && me.value!.console.logins.length > 0;
  // The server words its remedy for the command line.
  const takesToken = me.value!.console.logins.includes('token');
  const byToken = 'use the token that okapi token prints';
  return (
    <p class="history-note">
      <Icon name="user" />
      <span>
        {authorsRemedy === null
          ? marked(`Some clients are unknown: ${unasked.join(', ')} did not answer.`)
          : marked(
              `To see who it was: ${takesToken ? byToken : (me.value!.remedy ?? authorsRemedy)}.`,
            )}{' '}
        {canLogIn && <LinkButton onClick={openLogin}>Log in to see authors</LinkButton>}
      </span>
    </p>
  );
}

/** Returns the address of the tree as it was before a row. */
export function thenHref({ path, counts, firstZxid }: ApiAuthoredRow): string {
  // What a row has created did not exist before it.
  const isNew = counts.create > 0 && counts.set + counts.acl + counts.delete === 0;
  const shown = isNew ? path.slice(0, path.lastIndexOf('/')) || '/' : path;
  return href('data', { path: shown, at: addToZxid(firstZxid, -1) });
}
