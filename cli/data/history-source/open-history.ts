import { Chroot } from '../../../client/chroot.ts';
import { parseConnectString } from '../../../client/connect-string.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { addressText } from '../../../health/address.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import { nameOf } from '../../../health/learned-ensemble.ts';
import type { HistoryCache } from '../../../history/files/file-history.ts';
import {
  type History,
  type HistorySource,
  NO_OTHERS,
  type OtherMembers,
} from '../../../history/reader/history.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { ROOT_PATH } from '../../../protocol/path.ts';
import type { ApiChange, ApiGap, ApiRow, HistoryApi } from '../../../subtree/api/api-types.ts';
import type { ApiClient } from '../../command/api-client.ts';
import type { Context, Target, TargetOptions } from '../../command/context.ts';
import { CommandError } from '../../command/exit.ts';
import { chrootOf } from '../../connect/chroot.ts';
import type { HistoryArguments } from './history-options.ts';

export type HistoryOptions = TargetOptions & {
  /** The session of the command, if it has one. */
  readonly session?: { readonly target: Target; readonly client: OkapiClient };
  /** Spares work if the same files are opened again. */
  readonly cache?: HistoryCache;
};

/**
 * Opens the files that `--from` names, or else the API of a server.
 *
 * @throws CommandError if there are no such files, or the server has no history
 */
export async function openHistory(
  args: HistoryArguments,
  context: Context,
  { session, cache, ...options }: HistoryOptions = {},
): Promise<History> {
  const place = args.from;
  if (place !== null) {
    const servers =
      session?.target.connectString ?? args.server ?? context.environmentVariable('OKAPI_SERVER');
    const { openHistoryFiles } = await import('./history-files.ts');
    const api = chrootApi(
      await openHistoryFiles(place, args, context, cache),
      chrootOf({ connectString: servers ?? null }),
    );
    return { name: place, api, isFiles: true, others: async () => NO_OTHERS };
  }
  const target = session?.target ?? (await context.openTarget(args, options));
  return await serversHistory({ target, client: session?.client ?? (await target.connect()) });
}

/** Opens the history of the servers of a session. @throws CommandError if they have none */
export async function serversHistory({
  target,
  client,
}: NonNullable<HistoryOptions['session']>): Promise<History> {
  const toSource = (api: ApiClient): HistorySource => ({
    name: api.server,
    api: chrootApi(api, chrootOf(target)),
  });
  const first = await target.openApi(client);
  let others: Promise<OtherMembers> | null = null;
  return {
    ...toSource(first),
    isFiles: false,
    others: () => {
      others ??= openOthers(first, { target, client }, toSource);
      return others;
    },
  };
}

/** Credentials go only to addresses at which a member has proven its id and its ensemble. */
async function openOthers(
  first: ApiClient,
  { target, client }: NonNullable<HistoryOptions['session']>,
  toSource: (api: ApiClient) => HistorySource,
): Promise<OtherMembers> {
  const { serverId } = await first.me();
  const address = client.endpoint;
  if (serverId === null || address === null) return NO_OTHERS;
  const listed = parseConnectString(target.connectString ?? first.server).endpoints;
  const named = [address, ...listed.filter((it) => addressText(it) !== addressText(address))];
  const { members, witnesses } = await learnEnsemble({ named }, target.servers);
  const sources: HistorySource[] = [];
  const unreachable: string[] = [];
  const others = members.filter(({ id }) => id !== serverId && !witnesses.has(id));
  await Promise.all(
    others.map(async (member) => {
      try {
        if (member.probeResult === null) unreachable.push(nameOf(member));
        else sources.push(toSource((await target.openApiOf(nameOf(member))).asOtherMember()));
      } catch (error) {
        if (!(error instanceof CommandError) && !isZkError(error)) throw error;
        unreachable.push(nameOf(member));
      }
    }),
  );
  return { sources, unreachable: unreachable.sort() };
}

/** Returns an API whose paths are below `prefix`, as those of a session with this chroot. */
function chrootApi(api: HistoryApi, prefix: string): HistoryApi {
  if (prefix === '') return api;
  const chroot = new Chroot(prefix);
  const toServer = <T extends { readonly path: string }>(query: T): T => ({
    ...query,
    path: chroot.toServer(query.path),
  });
  const toClient = <T extends object>(value: T): T =>
    'path' in value ? { ...value, path: chroot.toClient(value.path as string) } : value;
  /** An action can reach beyond the chroot. */
  const topToClient = <T extends { readonly path: string }>(value: T): T =>
    isBelow(value.path, prefix) ? toClient(value) : { ...value, path: ROOT_PATH };
  const rowToClient = (row: ApiRow | ApiGap): ApiRow | ApiGap =>
    row.kind === 'gap'
      ? row
      : {
          ...toClient(row),
          changes: row.changes.map<ApiChange>(toClient),
          ...(row.action && { action: topToClient(row.action) }),
          ...(row.move && {
            move: { from: chroot.toClient(row.move.from), into: chroot.toClient(row.move.into) },
          }),
          ...(row.whole && { whole: topToClient(row.whole) }),
        };
  return {
    async history(query) {
      const page = await api.history(toServer(query));
      return { ...page, rows: page.rows.map(rowToClient) };
    },
    activity: (query) => api.activity(toServer(query)),
    async *changes(query) {
      for await (const line of api.changes(toServer(query))) yield toClient(line);
    },
    async node(query) {
      const reply = await api.node(toServer(query));
      return { ...reply, node: toClient(reply.node) };
    },
    children: (query) => api.children(toServer(query)),
    async *export(query) {
      for await (const line of api.export(toServer(query))) yield toClient(line);
    },
    authors: (txns) => api.authors(txns),
  };
}
