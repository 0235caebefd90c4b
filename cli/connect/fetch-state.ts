/** Gets one state of a subtree from the server of a session, through the route `subtree`. */
import { Chroot } from '../../client/chroot.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isTransient } from '../../client/recipes/requests.ts';
import { sleep } from '../../client/recipes/waiting.ts';
import { Spool, type SpoolOptions } from '../../lib/spool.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { KEEPER_PATH } from '../../protocol/keeper.ts';
import { ROOT_PATH } from '../../protocol/path.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import { fromApiNode, fromHex } from '../../subtree/api/api-json.ts';
import type { ApiErrorCode } from '../../subtree/api/api-types.ts';
import type { ApiStateStart, ApiWalked } from '../../subtree/api/tree-types.ts';
import type { SubtreeState, Walked } from '../../subtree/tree/tree-port.ts';
import type { Target } from '../command/context.ts';
import { CommandError, hasFailed } from '../command/exit.ts';
import { chrootOf } from './chroot.ts';

export type StatePorts = {
  readonly target: Pick<Target, 'openApi' | 'connectString'>;
  readonly openScratch: SpoolOptions<unknown>['openFile'];
};

type Lines = () => AsyncIterable<ApiStateStart | ApiWalked>;

/** Times in a row that a transfer can fail, as when members stop. */
const MAX_LOSSES = 3;
const RETRY_MS = 200;
const TOO_OLD = 'only Okapi after 0.5.0 sends one state';
/** The refusals of a server that cannot send a state to this session. */
const REFUSALS: Partial<Record<ApiErrorCode, string>> = {
  NO_ROUTE: TOO_OLD,
  UNAUTHENTICATED:
    'HTTP does not accept this session; behind a load balancer, name a member in its place',
};

/**
 * Takes the whole state at once, so that a slow reader costs the server nothing, and a transfer
 * that a failover interrupts can begin again.
 *
 * @returns why the server has none to give, if so
 */
export async function fetchState(
  client: OkapiClient,
  path: string,
  { target, openScratch }: StatePorts,
  signal: AbortSignal,
): Promise<SubtreeState | string> {
  const chroot = new Chroot(chrootOf(target));
  const top = chroot.toServer(path);
  for (let losses = 0; ; await sleep(client, RETRY_MS, signal)) {
    let hasAnswered = false;
    try {
      // Apache's server would close the connection at the request for a ticket.
      if (!(await client.getFeatures()).hasLifetimes) return TOO_OLD;
      if (isBelow(top, KEEPER_PATH) && (await client.getLifetimes([path]))[0] === null)
        return `${KEEPER_PATH} is not stored`;
      const api = await target.openApi(client);
      async function* lines(): ReturnType<Lines> {
        for await (const line of api.subtree(top)) {
          signal.throwIfAborted();
          hasAnswered = true;
          yield line;
        }
      }
      return await keep(lines, chroot, openScratch);
    } catch (error) {
      if (hasFailed(error, 'NO_HISTORY')) return 'the server has http.enabled=false';
      const code = error instanceof ApiError ? error.problem.code : null;
      if (code === 'BUSY') continue;
      const refusal = code === null ? undefined : REFUSALS[code];
      if (refusal !== undefined) return refusal;
      const isOfHttp = error instanceof CommandError;
      if (!isOfHttp && code !== 'UNAVAILABLE' && !isTransient(error)) throw error;
      if (losses++ < MAX_LOSSES) continue;
      if (hasAnswered || !isOfHttp) throw error;
      // If the session works, something between it and the server passes no HTTP.
      await client.sync(ROOT_PATH);
      return error.message;
    }
  }
}

/** Without room for a temporary file, each pass reads its own state from the server. */
async function keep(
  lines: Lines,
  chroot: Chroot,
  openFile: StatePorts['openScratch'],
): Promise<SubtreeState> {
  const spool = new Spool<ApiWalked>({ openFile });
  const toWalked = (line: ApiWalked): Walked => ({
    path: chroot.toClient(line.path),
    depth: line.depth,
    entry: line.kind === 'denied' ? 'denied' : fromApiNode(line),
  });
  let zxid = '0x0';
  let isKept = true;
  try {
    for await (const line of lines()) {
      if (line.kind === 'start') zxid = line.zxid;
      else await spool.add(line).catch(() => (isKept = false));
      if (!isKept) break;
    }
  } catch (error) {
    await spool.close();
    throw error;
  }
  async function* batches(): ReturnType<SubtreeState['batches']> {
    if (isKept) for await (const batch of spool.batches()) yield batch.map(toWalked);
    else for await (const line of lines()) if (line.kind !== 'start') yield [toWalked(line)];
  }
  return { zxid: fromHex(zxid), batches, close: () => spool.close() };
}
