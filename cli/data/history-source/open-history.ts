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
import type { ApiClient } from '../../command/api-client.ts';
import type { Context, Target, TargetOptions } from '../../command/context.ts';
import { CommandError } from '../../command/exit.ts';
import { chrootOf } from '../../connect/chroot.ts';
import { chrootApi } from './chroot-api.ts';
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
