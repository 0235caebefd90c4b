import { Chroot } from '../../../client/chroot.ts';
import { parseConnectString } from '../../../client/connect-string.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { type Address, addressText } from '../../../health/address.ts';
import { namedServers } from '../../../health/named-servers.ts';
import { escapeUnprintable } from '../../../lib/client-text.ts';
import type { AccessReport } from '../../../protocol/access-report.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { validatePath } from '../../../protocol/path.ts';
import { unauthenticatedReport } from '../../../server/clients/auth/explain-access.ts';
import { NOT_CONNECTED_STATUS } from '../../../server/ops/http/blame-route.ts';
import { parseId } from '../../command/arguments.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { DEFAULT_SERVER, openTargetPorts, type TargetPorts } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { PATH_OPERAND, pathOperand } from '../../command/znode-operands.ts';
import { SERVER_OPTIONS } from '../../connect/client-options.ts';
import { nullIf } from '../../connect/null-if.ts';
import { accessText, hintsOf, reasonOf } from './access-text.ts';
import { inferAccess } from './infer-access.ts';

const INFERRED_NOTE =
  'This server does not explain its decisions, so the report is inferred from whoAmI, getACL and ' +
  'getData. Its settings, masked passwords and ACLs that this client cannot read are unknown.';

const TEXT = {
  name: 'auth explain',
  description:
    'Shows which operations on a znode are granted or denied to the given credentials, and the ' +
    'ACL entry or setting responsible for each. It needs no permissions, and shows an ACL only ' +
    'if these credentials can read it. The exit code is 0 even if operations are denied.\n\n' +
    'With --session, it explains the access of a connected client, which needs Okapi servers and ' +
    'admin credentials. With Apache ZooKeeper 3.7 or later, it infers what it can and reports ' +
    'what is unknown.',
  operands: { path: PATH_OPERAND },
  options: {
    session: { value: 'id', describe: 'explain this session’s access, as in 0x100a3f20000' },
    ...SERVER_OPTIONS,
  },
  examples: [
    ['auth explain /app', 'for a client without credentials'],
    ['auth explain /app --auth digest:bob:secret', 'for this user'],
    ['auth explain /app --session 0x100a3f20000', 'for a running client'],
  ],
} as const satisfies Declaration;

/** A report, and whether the server has made it. */
type Explanation = { readonly report: AccessReport; readonly isInferred: boolean };

export const authExplain = defineCommand(TEXT, async (args, context) => {
  const ports = await openTargetPorts(args, context);
  const path = pathOperand(args.path);
  const invalid = validatePath(path);
  if (invalid !== null) {
    throw new InvocationError(escapeUnprintable(`${path} is not a valid path: ${invalid}`));
  }
  const servers = parseConnectString(ports.connectString ?? DEFAULT_SERVER);
  const chroot = new Chroot(servers.chroot);
  const session = args.session;
  const { report, isInferred } = await (session === null
    ? explainOwn(ports, path, chroot)
    : explainSession(session, chroot.toServer(path), servers.endpoints, ports));
  const notes = [...hintsOf(report), ...(isInferred ? [INFERRED_NOTE] : [])];
  const decisions = report.decisions.map((each) => ({ ...each, reason: reasonOf(each) }));
  const lines = args.json
    ? [JSON.stringify({ ...report, decisions, inferred: isInferred, notes })]
    : [...accessText(report), ...(notes.length === 0 ? [] : ['', ...notes])];
  // Any client can put control characters into an ACL. The escapes are valid in JSON, too.
  for (const line of lines) ports.out.line(escapeUnprintable(line));
  return Exit.FINE;
});

/** Explains for the credentials of the command, in a session that has them. */
async function explainOwn(ports: TargetPorts, path: string, chroot: Chroot): Promise<Explanation> {
  const client = await ports.connect();
  try {
    // A server that makes no report closes the connection.
    const report = await client
      .explainAccess(path)
      .catch(nullIf(ErrorCode.UNIMPLEMENTED, ErrorCode.CONNECTIONLOSS));
    if (report !== null) return { report, isInferred: false };
    const digest = /^digest:(.*)$/s.exec(ports.auth ?? '')?.[1];
    const question = {
      path,
      toServer: (own: string) => chroot.toServer(own),
      digests: digest === undefined ? [] : [digest],
    };
    const inferred = await inferAccess(client, question).catch((error: unknown) => {
      // The server closes the connection once after that, but can answer requests before.
      if (!isZkError(error, ErrorCode.CONNECTIONLOSS)) throw error;
      return inferAccess(client, question);
    });
    return { report: inferred, isInferred: true };
  } catch (error) {
    if (isZkError(error, ErrorCode.UNIMPLEMENTED)) {
      throw new CommandError(
        'cannot learn the identities of this client: the server has no whoAmI; it needs Okapi, or Apache ZooKeeper 3.7 or later',
      );
    }
    if (!isZkError(error, ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH)) throw error;
    const report = unauthenticatedReport(chroot.toServer(path), []);
    return { report, isInferred: false };
  }
}

/** Explains for another client, by HTTP. Only the server to which it is connected can. */
async function explainSession(
  session: string,
  path: string,
  servers: readonly Address[],
  ports: TargetPorts,
): Promise<Explanation> {
  const id = int64ToHex(parseId(session, `--session ${session}`, 'session'));
  const target = `/explain?path=${encodeURIComponent(path)}&session=0x${id}`;
  const failures: string[] = [];
  for (const server of (await namedServers(servers, ports.servers)).map(addressText)) {
    try {
      const { status, text } = await ports.http('GET', target, server);
      if (status === 200) return { report: JSON.parse(text) as AccessReport, isInferred: false };
      const remedy = status === NOT_CONNECTED_STATUS ? '; name its server with --server' : '';
      failures.push(`${server}: ${escapeUnprintable(text.trim())}${remedy}`);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      failures.push(error.message);
    }
  }
  throw new CommandError(failures.join('\n'));
}
