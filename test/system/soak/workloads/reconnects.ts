/** Storms of clients that connect at once, move from member to member, and then leave or die. */
import { CreateMode } from '../../../../protocol/create-mode.ts';
import { ErrorCode, errorCodeName } from '../../../../protocol/error-code.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { Permission } from '../../../../protocol/permission.ts';
import { requestOf } from '../../../support/frames.ts';
import { CatalogView } from '../checks/catalog-view.ts';
import { checkReadReply } from '../checks/read-reply.ts';
import { Violation } from '../checks/violation.ts';
import { ConnectionLost, newSession, RawConnection } from '../raw-connection.ts';
import { actors, repeat, type Stage, targetOf } from '../stage.ts';

const CLIENT_COUNT = 100;
const MACHINE_COUNT = 10;
const CONNECTION_COUNT = 3;
const SESSION_TIMEOUT_MS = 4000;
const LOSSES: readonly number[] = [ErrorCode.SESSIONEXPIRED, ErrorCode.SESSIONMOVED];

/** CreateRequest = path, data, one ACL, flags */
export function createEphemeral(path: string): Buffer {
  const acl = [1, Permission.ALL, 'world', 'anyone'];
  return requestOf(OpCode.create, path, '', ...acl, CreateMode.EPHEMERAL);
}

/** Sends a request that must succeed while its session lives. */
export async function succeed(connection: RawConnection, request: Buffer): Promise<void> {
  const code = await connection.codeOf(request);
  if (LOSSES.includes(code)) throw new ConnectionLost();
  if (code === ErrorCode.OK) return;
  const text = JSON.stringify(request.toString('latin1', 8, 100));
  throw new Violation('ErrorCode', `the request ${text} gives ${errorCodeName(code)}`);
}

export function reconnects(stage: Stage): Promise<void> {
  let count = 0;
  return repeat(stage, 4000, () =>
    actors(Math.ceil(CLIENT_COUNT * stage.load), (index) =>
      visit(stage, `127.0.2.${1 + (index % MACHINE_COUNT)}`, `/soak-visitor-${count++}`).catch(
        (error) => {
          if (!(error instanceof ConnectionLost)) throw error;
        },
      ),
    ),
  );
}

async function visit(stage: Stage, from: string, path: string): Promise<void> {
  const { addresses, catalog, random, tally } = stage;
  const session = newSession(SESSION_TIMEOUT_MS);
  const view = new CatalogView();
  for (let count = 1; count <= CONNECTION_COUNT; count += 1) {
    const target = targetOf(addresses, {
      index: random.below(3),
      isSecure: random.chance(10),
      from,
    });
    const connection = new RawConnection(target, session);
    try {
      if (!(await connection.opened)) return;
      // The ephemeral znode lives as long as the session, on whichever member.
      if (count === 1) await succeed(connection, createEphemeral(path));
      const code = await connection.codeOf(requestOf(OpCode.exists, path, true));
      // A slow machine can let the session expire. Then it must not be able to write either.
      if (code !== ErrorCode.OK) {
        await succeed(connection, requestOf(OpCode.setData, '/', '', -1));
        throw new Violation('ErrorCode', `${path} of a live session gives ${errorCodeName(code)}`);
      }
      const read = { op: OpCode.getData, znode: random.pick(catalog.heartbeats) };
      const request = requestOf(read.op, read.znode.path, true);
      await connection.ask([request], (reply) => checkReadReply(view, read, reply));
      tally.replies += 3;
      if (count < CONNECTION_COUNT) continue;
      if (random.chance(80)) await succeed(connection, requestOf(OpCode.closeSession));
      tally.rounds += 1;
    } finally {
      connection.destroy();
    }
  }
}
