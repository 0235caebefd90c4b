import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { ConnectStringError } from '../../client/connect-string.ts';
import { connect } from '../../client/io/connect.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import type { SaslUser } from '../../client/sasl-dialer.ts';
import { isZkError, ZkError } from '../../client/zk-error.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { readTextFile } from '../../server/io/text-file.ts';
import { systemEnsemblePorts } from '../ensemble/io/system-ensemble-ports.ts';
import type { ClientTool, ClientToolPorts } from '../node/client-tool.ts';
import { explainSystemError } from '../system-error.ts';
import type { ToolArguments } from '../tool/tool.ts';
import {
  InvocationError,
  OutputClosedError,
  ToolError,
  ToolExit,
  type ToolOutput,
} from '../tool/tool-ports.ts';
import { authOf } from './auth-option.ts';
import { findServerAccess } from './find-server-access.ts';
import { printing } from './printing.ts';
import type { ServerAccess } from './server-access.ts';
import { SYSTEM_TIME } from './system-time.ts';

const DEFAULT_SERVER = 'localhost:2181';
/** Limit for opening a session, after which the command fails. */
const CONNECT_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 30_000;
const INVALID_INVOCATION = 2;

/** Runs a command that is a client of a server. Resolves with the exit code; errors are printed. */
export function runClientProcess(tool: ClientTool, args: ToolArguments): Promise<number> {
  return printing(tool.name, async (out) => {
    let client: OkapiClient | undefined;
    try {
      const access = await findServerAccess(args.text('client-configuration'));
      const open = async (): Promise<OkapiClient> => {
        client = await openSession(args, access);
        return client;
      };
      return await tool.run(args, portsOf(open, { out, args, access }));
    } catch (error) {
      if (error instanceof OutputClosedError) return ToolExit.FINE;
      out.error(`okapi ${tool.name}: ${explain(error)}`);
      const isInvocation = error instanceof InvocationError || error instanceof ConnectStringError;
      return isInvocation ? INVALID_INVOCATION : ToolExit.FOUND_PROBLEM;
    } finally {
      await client?.close();
    }
  });
}

async function openSession(args: ToolArguments, { tls }: ServerAccess): Promise<OkapiClient> {
  const servers = args.text('server') ?? DEFAULT_SERVER;
  const { sasl, identity } = readAuth(args.text('auth'));
  const client = await connect({
    servers,
    tls,
    ...(sasl === null ? {} : { sasl }),
    retry: false,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
  }).catch((error: unknown) => {
    if (!isZkError(error, ErrorCode.CONNECTIONLOSS)) throw error;
    throw new ToolError(`cannot connect to ${String(error.cause)}`);
  });
  if (identity !== null) await client.addAuth(...identity);
  return client;
}

/** Reads the option `--auth`: a user for SASL, or a scheme and an id. @throws InvocationError */
function readAuth(text: string | null): {
  readonly sasl: SaslUser | null;
  readonly identity: readonly [scheme: string, id: string] | null;
} {
  if (text === null) return { sasl: null, identity: null };
  const auth = authOf(text);
  if (auth === null) {
    throw new InvocationError('--auth needs a scheme and an id, as in --auth digest:user:password');
  }
  const { scheme, id } = auth;
  if (scheme !== 'sasl') return { sasl: null, identity: [scheme, id] };
  const colon = id.indexOf(':');
  if (colon < 1) {
    throw new InvocationError(
      '--auth sasl needs a user and a password, as in --auth sasl:bob:secret',
    );
  }
  const sasl = { username: id.slice(0, colon), password: id.slice(colon + 1) };
  return { sasl, identity: null };
}

function portsOf(
  connectOnce: ClientToolPorts['connect'],
  {
    out,
    args,
    access,
  }: {
    readonly out: ToolOutput;
    readonly args: ToolArguments;
    readonly access: ServerAccess;
  },
): ClientToolPorts {
  return {
    connect: connectOnce,
    http: async (method, path, server = args.text('server') ?? DEFAULT_SERVER) => {
      const { askOverHttp } = await import('./http-client.ts');
      return askOverHttp(server, { method, path, args, access });
    },
    servers: systemEnsemblePorts(access),
    readText: async (file) => (await readTextFile(file))?.text ?? null,
    exists: existsSync,
    pause: (ms) => pause(ms),
    writeNewFile: async (file, text) => {
      await mkdir(path.dirname(file), { recursive: true });
      await writeFile(file, text, { flag: 'wx' });
    },
    out,
    time: SYSTEM_TIME,
    printBytes: (data) => {
      out.flush();
      process.stdout.write(data);
      if (process.stdout.isTTY && data.at(-1) !== 0x0a) process.stdout.write('\n');
    },
    readInput: () => buffer(process.stdin),
  };
}

function explain(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const isExpected = [ZkError, InvocationError, ToolError, ConnectStringError].some(
    (kind) => error instanceof kind,
  );
  if (isExpected) return error.message;
  return explainSystemError(error) ?? `unexpected error; please report it: ${error.stack}`;
}
