import { parseConnectString } from '../../../../client/connect-string.ts';
import type { OkapiClient } from '../../../../client/okapi-client.ts';
import { type Address, addressText } from '../../../../health/address.ts';
import { actionUrl } from '../../../../server/ops/admin/actions.ts';
import { EnsembleApi } from '../../../../server/ops/http/api/ensemble/ensemble-api.ts';
import type {
  AdminRequests,
  EnsembleCaller,
  MemberReply,
} from '../../../../server/ops/http/api/ensemble/ensemble-port.ts';
import type { Clock } from '../../../../server/ports.ts';
import { toHex } from '../../../../subtree/api/api-json.ts';
import { REQUEST_HEADER, TICKET_HEADER } from '../../../../subtree/api/api-query.ts';
import { type Context, DEFAULT_SERVER } from '../../../command/context.ts';
import { ClientTree } from '../../../connect/client-tree.ts';
import { askOverHttp } from '../../../connect/http/io/http-client.ts';
import type { SystemTarget } from '../../../connect/io/open-target.ts';
import { tokenOfAny } from '../../../connect/login/io/local-token.ts';
import { digestIdsOf } from '../../../connect/session-user.ts';
import type { HistoryArguments } from '../../history-source/history-options.ts';
import { explained, GIVE_CREDENTIALS } from '../api-failure.ts';
import { consoleHandlers } from '../console-handlers.ts';
import { ConsoleHistory } from '../console-history.ts';
import type { ConsoleRouterParts } from '../console-router.ts';
import { ConsoleUser } from '../console-user.ts';
import type { KeptSession } from '../kept-session.ts';
import { ServerConsole } from '../server-console.ts';

export type RouteParts = {
  readonly args: HistoryArguments & { readonly 'read-only': boolean };
  readonly context: Context;
  readonly target: SystemTarget;
  readonly session: KeptSession;
  readonly clock: Clock;
};

/** Returns the routes of `okapi console`. @throws an error about the token, or about `--from` */
export async function openRoutes(
  parts: RouteParts,
): Promise<Pick<ConsoleRouterParts, 'handlers' | 'me'>> {
  const { args, context, target, session, clock } = parts;
  const { login, access, servers } = target;
  const name = target.connectString ?? DEFAULT_SERVER;
  const { endpoints: named, chroot } = parseConnectString(name);
  const current = (): OkapiClient | null => session.current;
  const isExplicit =
    (await login.token()) !== null || /^(digest:super|x509):/.test(target.auth ?? '');
  const hasProof = isExplicit || (await tokenOfAny(named)).token !== null;
  const hasFiles = args.from !== null;
  const treeOf = (): ClientTree =>
    new ClientTree({
      reader: () => session.client(),
      connect: target.connect,
      explained,
      login: target,
      state: { target, openScratch: context.openScratch },
    });
  const history = new ConsoleHistory(parts);
  const historyOf = (): ReturnType<ConsoleHistory['open']> => history.open();
  if (hasFiles) await history.openFiles();

  // Other logins prove nothing over HTTP; the ticket of the session has them.
  const httpLogin = {
    authorization: async (): Promise<string | null> => {
      const token = await login.token();
      if (token !== null) return `Bearer ${token}`;
      return isExplicit ? login.authorization() : null;
    },
  };
  const serverConsole = new ServerConsole({
    named,
    current,
    servers,
    clock,
    send: (address, { ticket, ...request }) =>
      askOverHttp(addressText(address), {
        ...request,
        headers: ticket === null ? { [REQUEST_HEADER]: '1' } : { [TICKET_HEADER]: ticket },
        login: httpLogin,
        access,
      }),
  });
  const send = (method: 'GET' | 'POST', path: string, address: Address): Promise<MemberReply> =>
    askOverHttp(addressText(address), { method, path, login: httpLogin, access }).catch(
      (error: Error) => ({ problem: error.message }),
    );
  const admin: AdminRequests = {
    key: 'command',
    get: (path, address) => send('GET', path, address),
    perform: (call, address) => send('POST', actionUrl(call), address),
  };
  const callerOf = (): EnsembleCaller => ({
    admin: hasProof ? admin : null,
    adminRemedy: GIVE_CREDENTIALS,
    // The servers apply their own whitelists.
    allowsWord: () => true,
    openTree: treeOf,
    chroot,
    findings: async () => ({
      findings: [],
      hidden: { what: 'machine checks', remedy: 'run okapi doctor on each server' },
    }),
  });
  const ensemble = new EnsembleApi(
    {
      name,
      hints: () => ({ named }),
      servers,
      ownSession: () => {
        const id = current()?.session?.id;
        return id === undefined ? null : toHex(id);
      },
      nowMs: () => clock.wallMs(),
      pause: context.pause,
    },
    callerOf,
  );
  const user = new ConsoleUser({
    name,
    isReadOnly: args['read-only'],
    hasProof,
    digestIds: digestIdsOf(target),
    hasFiles,
    current,
    historyOf,
    serverConsole,
    pause: context.pause,
    clock,
  });
  const handlers = consoleHandlers({
    treeOf,
    historyOf,
    ensemble: ensemble.handlers,
    serverConsole,
    chroot,
    clock,
  });
  return { handlers, me: () => user.me() };
}
