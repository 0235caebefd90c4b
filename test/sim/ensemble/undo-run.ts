import type { ApiClient } from '../../../cli/command/api-client.ts';
import type { Context, Target } from '../../../cli/command/context.ts';
import { runCommand } from '../../../cli/command/run-command.ts';
import { digestId } from '../../../client/digest-id.ts';
import { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError, ZkError } from '../../../client/zk-error.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { HistoryReader } from '../../../history/reader/history-reader.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { parentPath } from '../../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../protocol/permission.ts';
import { contextOf, KeptOutput, parseOkapi } from '../../support/tool-run.ts';
import type { ModelState } from '../../unit/history/files/history-model.ts';
import type { HistoryRun } from './history-run.ts';
import { hostName } from './sim-member.ts';
import { CLIENT_PORT } from './sim-process.ts';

export const USER: ACL['id'] = { scheme: 'digest', id: digestId('undo', 'secret') };
const reader = (name: string): ACL => ({ perms: 1, id: { scheme: 'digest', id: `${name}:hash` } });
const OWNER: ACL = { perms: Permission.ALL, id: USER };
const WRITABLE = [OPEN_ACL_UNSAFE, [OWNER], [OWNER, reader('ann')], [OWNER, reader('bob')]];
/** These forbid the user to write, and to create children. */
const SEALED = ['ann', 'bob'].map((name) => [
  { perms: Permission.READ | Permission.DELETE | Permission.ADMIN, id: USER },
  reader(name),
]);

export function refused(error: unknown): void {
  if (!isZkError(error) || error.code === ErrorCode.CONNECTIONLOSS) throw error;
}

/** Runs commands and the real client in the virtual time of a {@link HistoryRun}. */
export class UndoRun {
  readonly storedHistory: HistoryRun;
  #clientCount = 0;

  constructor(storedHistory: HistoryRun) {
    this.storedHistory = storedHistory;
  }

  get state(): ModelState {
    return this.storedHistory.model().states.at(-1)!;
  }

  /** Creates a subtree with values that no two writes share, and seals some of its znodes. */
  async fill(client: OkapiClient, top = '/p', sealedPercent = 40): Promise<void> {
    const { random } = this.storedHistory;
    const paths = [top, `${top}/n`];
    for (let i = 0; i < 8; i++) paths.push(`${random.pick(paths)}/${i}`);
    for (const path of paths) {
      await client.create(path, `${random.next()}`, { acl: random.pick(WRITABLE) });
    }
    for (const path of paths)
      if (random.chance(sealedPercent)) await client.setACL(path, random.pick(SEALED));
  }

  /** Gives each znode of /p a writable ACL, and then changes, deletes and creates some. */
  async scramble(client: OkapiClient): Promise<void> {
    const { random } = this.storedHistory;
    const paths = this.state.nodes.map(({ path }) => path).filter((it) => it.startsWith('/p'));
    for (const path of paths) await client.setACL(path, random.pick(WRITABLE));
    for (const path of paths.toReversed()) {
      if (random.chance(60)) await client.setData(path, `${random.next()}`);
      if (random.chance(60)) await client.delete(path).catch(refused);
      const other = random.chance(50) ? path : `${parentPath(path)}/new`.replace('//', '/p/');
      const acl = random.pick(WRITABLE);
      if (random.chance(30)) await client.create(other, `${random.next()}`, { acl }).catch(refused);
    }
  }

  /** Calls `act` with a session on a random member, while the ensemble runs. */
  async drive<T>(act: (client: OkapiClient, sid: number) => Promise<T>): Promise<T> {
    const { script, random } = this.storedHistory;
    const sid = random.pick(script.sids);
    const client = this.client([sid]);
    let isDone = false;
    const result = client
      .addAuth('digest', 'undo:secret')
      .then(() => act(client, sid))
      .finally(() => client.close())
      .finally(() => {
        isDone = true;
      });
    result.catch(() => {});
    await script.until(() => isDone);
    return result;
  }

  /** Runs a command that never gets the reply to its write number `writes`, nor sends more. */
  async okapi(
    line: readonly string[],
    writes: number,
  ): Promise<{ exitCode: number; text: string }> {
    const { command, args } = await parseOkapi(line);
    const out = new KeptOutput();
    const exitCode = await this.drive((client, sid) => {
      const authors = { authorOf: async () => null };
      const past = new HistoryReader({
        openFileHistory: () => this.storedHistory.storedHistory(sid),
        authors,
      });
      const api = Object.assign(past, { server: 'sim', me: async () => ({ serverId: null }) });
      const target: Partial<Target> = {
        connectString: null,
        auth: 'digest:undo:secret',
        connect: async () => interrupted(client, writes),
        openApi: async () => api as unknown as ApiClient,
      };
      const context: Context = { ...contextOf(out), openTarget: async () => target as Target };
      return runCommand(command, args, context);
    });
    return { exitCode, text: [...out.lines, ...out.errors].join('\n') };
  }

  /** Returns a client whose requests complete while another one is driven. */
  client(sids: readonly number[]): OkapiClient {
    const { script, random } = this.storedHistory;
    const host = script.ensemble.network.startHost(`undo-${++this.#clientCount}`);
    const client = new OkapiClient(
      { servers: sids.map((sid) => `${hostName(toServerId(sid))}:${CLIENT_PORT}`).join() },
      {
        clock: {
          monotonicMs: () => script.nowMs,
          setTimer: (delayMs, fire) => script.clock.setTimer(delayMs, fire),
          defer: (run) => script.clock.setTimer(0, run),
        },
        dialer: {
          dial: (endpoint, events) => {
            const link = host.dial(endpoint, 10_000, events);
            return { send: (bytes) => link.write(bytes), close: () => link.destroy() };
          },
        },
        random: () => random.below(1000) / 1000,
      },
    );
    client.start();
    return client;
  }
}

function interrupted(client: OkapiClient, writes: number): OkapiClient {
  let left = writes;
  const lost = (): never => {
    throw new ZkError({ code: ErrorCode.CONNECTIONLOSS, path: null, operation: 'write' });
  };
  for (const name of ['multi', 'setACL', 'setData', 'create'] as const) {
    const send = client[name].bind(client) as (...args: unknown[]) => Promise<unknown>;
    const limited = async (...args: unknown[]): Promise<unknown> => {
      const isLast = --left === 0;
      if (left < 0) lost();
      const reply = await send(...args);
      return isLast ? lost() : reply;
    };
    Object.assign(client, { [name]: limited });
  }
  return client;
}
