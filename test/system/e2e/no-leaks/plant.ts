/** The secrets of an application, and requests that would show or change them. */
import { CreateMode, digestId, type OkapiClient } from '../../../../client/index.ts';
import { Permission } from '../../../../protocol/permission.ts';
import { toHex } from '../../../../subtree/api/api-json.ts';

export const OWNER = 'ann:secret';
const HASH = digestId('ann', 'secret');

/** What a reply can reveal. */
export type Kind =
  | 'protected value'
  | 'protected name'
  | 'hash'
  | 'open value'
  | 'open name'
  | 'old value'
  | 'old name'
  | 'client'
  | 'configuration'
  | 'token';

export type Planted = {
  readonly patterns: Readonly<Record<Kind, string | RegExp>>;
  readonly session: string;
  /** A zxid at which the old values existed. */
  readonly then: string;
};

/** Writes the secrets. Requests name only `/`, `/app`, `/app/config` and `/vault`. */
export async function plant(
  app: OkapiClient,
  { dataDir, token }: { readonly dataDir: string; readonly token: string },
): Promise<Planted> {
  const acl = [{ perms: Permission.ALL, id: { scheme: 'digest', id: HASH } }];
  await app.create('/vault', 'PROTECTED-VALUE', { acl });
  await app.create('/vault/PROTECTED-NAME', 'PROTECTED-VALUE', { acl, mode: CreateMode.EPHEMERAL });
  await app.create('/OPEN-NAME', 'OPEN-VALUE');
  await app.create('/app', 'OPEN-VALUE');
  await app.create('/app/OPEN-NAME', 'OPEN-VALUE');
  await app.create('/app/config', 'OLD-VALUE');
  await app.create('/app/OLD-NAME', 'OLD-VALUE');
  const then = toHex(app.lastZxidSeen);
  await app.setData('/app/config', 'OPEN-VALUE');
  await app.delete('/app/OLD-NAME');
  await app.getData('/vault/PROTECTED-NAME', { watch: () => {} });
  const session = toHex(app.session!.id);
  const patterns = {
    'protected value': 'PROTECTED-VALUE',
    'protected name': 'PROTECTED-NAME',
    hash: HASH.slice('ann:'.length),
    'open value': 'OPEN-VALUE',
    'open name': 'OPEN-NAME',
    'old value': 'OLD-VALUE',
    'old name': 'OLD-NAME',
    client: new RegExp(
      `${session}|${BigInt(session)}|recved=|remote_socket_address|_top_client_\\w+{`,
    ),
    configuration: new RegExp(`${dataDir.replace(/\W/g, '.{1,2}')}|skipACL|node\\.path`),
    token,
  };
  return { patterns, session, then };
}

/** Returns the queries of a route; for a GET, an administrator must find one of them valid. */
export function queriesOf(name: string, { session, then }: Planted): readonly string[] {
  const present = ['/', '/app', '/app/config', '/vault'].map((path) => `path=${path}`);
  const timed = [...present, ...present.map((it) => `${it}&at=${then}`), 'path=/app&at=now'];
  const changes = ['path=/&recursive=true', 'path=/app&recursive=true', 'path=/app/config'];
  const queries: Readonly<Record<string, readonly string[]>> = {
    '/blame': present,
    '/top': ['', 'view=counters', 'view=sessions', `view=session&id=${session}`],
    '/explain': [`path=/vault&session=${session}`],
    'POST /log-level': ['level=trace'],
    'POST /backup/v1/read': ['file=log.1&offset=0&length=65536'],
    'POST end_session': [`session=${session}`],
    set_trace_mask: ['traceMask=306'],
    ...ofApi(['node', 'children', 'export', 'table', 'download'], timed),
    ...ofApi(['history', 'changes', 'rows', 'activity'], changes),
    ...ofApi(['subtree', 'sizes', 'blame'], present),
    ...ofApi(['search'], ['path=/&any=-', 'path=/app&any=-', 'path=/vault&any=-']),
    ...ofApi(['events'], ['path=/app&path=/vault', 'ensemble=true']),
    ...ofApi(['session'], [`id=${session}`]),
    ...ofApi(['authors'], [`of=${session}@${then}`]),
  };
  return queries[name] ?? [''];
}

/** What an administrator has fetched: the plan of an undo with its fingerprint, and an export. */
export type Prepared = { readonly undo: object; readonly file: string };

/**
 * Returns the bodies of the POST requests. Each is valid, and would have an effect.
 *
 * @param top the existing znode to change
 */
export function bodiesOf(
  top: string,
  { session, then }: Planted,
  { undo, file }: Prepared,
): Readonly<Record<string, readonly object[]>> {
  const acl = [{ scheme: 'world', id: 'anyone', perms: Permission.ALL }];
  const edits = [
    { op: 'create', path: `${top}/made`, acl },
    { op: 'set', path: top, version: -1, data: { text: 'changed' } },
    { op: 'acl', path: top, version: -1, acl },
    { op: 'delete', path: top, version: -1, recursive: true, count: 10 },
  ];
  return {
    '/api/v1/changes': edits.map((it) => ({ changes: [it] })),
    '/api/v1/import': [{ path: `${top}/imported`, file: { text: file } }],
    '/api/v1/copy': [{ from: top, to: '/copied', recursive: true }],
    '/api/v1/undo/plan': [{ path: '/app', to: then }],
    '/api/v1/undo': [undo],
    '/api/v1/login': [{ user: 'made', password: 'up' }],
    '/api/v1/end-session': [{ session }],
    shed_connections: [{ percentage: 100 }],
  };
}

function ofApi(
  names: readonly string[],
  queries: readonly string[],
): Record<string, readonly string[]> {
  return Object.fromEntries(names.map((name) => [`/api/v1/${name}`, queries]));
}
