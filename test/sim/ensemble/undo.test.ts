import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiClient } from '../../../cli/command/api-client.ts';
import type { Context, Target } from '../../../cli/command/context.ts';
import { runCommand } from '../../../cli/command/run-command.ts';
import { digestId } from '../../../client/digest-id.ts';
import { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError, ZkError } from '../../../client/zk-error.ts';
import { toServerId } from '../../../election/server-id.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { parentPath } from '../../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../protocol/permission.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import type { PastNode } from '../../../storage/timeline/timeline-types.ts';
import { PastReader } from '../../../znodes/past/past-reader.ts';
import { usualOrFull } from '../../support/full-run.ts';
import { contextOf, KeptOutput, parseOkapi } from '../../support/tool-run.ts';
import type { ModelState } from '../../unit/storage/timeline/past-model.ts';
import { hostName } from './sim-member.ts';
import { CLIENT_PORT } from './sim-process.ts';
import { TimelineRun } from './timeline-run.ts';

const USER = { scheme: 'digest', id: digestId('undo', 'secret') };
const reader = (name: string): ACL => ({ perms: 1, id: { scheme: 'digest', id: `${name}:hash` } });
const OWNER: ACL = { perms: Permission.ALL, id: USER };
const WRITABLE = [OPEN_ACL_UNSAFE, [OWNER], [OWNER, reader('ann')], [OWNER, reader('bob')]];
/** These forbid the user to write, and to create children. */
const SEALED = ['ann', 'bob'].map((name) => [
  { perms: Permission.READ | Permission.DELETE | Permission.ADMIN, id: USER },
  reader(name),
]);
/** Makes about two writes a multi. */
const SMALL_PARTS = ['--max-bytes', '400'];

test('after undo --to, data and ACLs are those of then, also after interruptions', async () => {
  const total = { interruptions: 0, interim: 0 };
  await forEachSeed(async (run) => {
    await run.timeline.play(40);
    await run.drive((client) => run.fill(client));
    const then = run.state;
    await run.drive((client) => run.scramble(client));
    await run.timeline.play(40);
    const before = run.state;
    const line = ['undo', '/', '--to', zxidToString(then.zxid), '--yes'];
    const isWhole = run.timeline.random.chance(20);
    for (let attempt = 0; ; attempt++) {
      assert(attempt < 200, 'the undo does not end');
      const start = run.state.zxid;
      const writes = isWhole ? Number.POSITIVE_INFINITY : run.timeline.random.between(1, 2);
      const { exitCode, text } = await run.okapi(
        [...line, ...(isWhole ? [] : SMALL_PARTS)],
        writes,
      );
      if (/reaches back to .* name a later moment/.test(text)) return;
      if (exitCode !== 0) {
        assert.match(text, /is incomplete|since the plan|has children/);
        total.interruptions += 1;
        continue;
      }
      // The server deletes restored containers and TTL nodes again, and ends sessions.
      const later = run.timeline.model().changes.filter((it) => compareInt64(it.zxid, start) > 0);
      if (later.every(({ cause }) => cause === 'client')) break;
    }
    assert.deepEqual(lasting(run.state, run.state, then), lasting(then, run.state, then));
    total.interim += assertProtected(run, before, then);
  });
  assert(total.interruptions > 10 && total.interim > 0, JSON.stringify(total));
});

test('the plain repetition of an interrupted undo restores the rest of a delete', async () => {
  let interruptions = 0;
  await forEachSeed(async (run) => {
    await run.drive((client) => run.fill(client));
    await run.drive(async (client) => {
      for (let i = 0; i < 4; i++) await client.create('/p/n/q-', null, { mode: 2 }).catch(refused);
    });
    const then = run.state;
    const paths = then.nodes.map(({ path }) => path).filter((path) => path.startsWith('/p'));
    await run.drive(async (client) => {
      for (const path of paths.toReversed()) await client.delete(path);
    });
    const before = run.state;
    const line = ['undo', run.timeline.random.pick(paths), '--yes', ...SMALL_PARTS];
    const isRestored = (): boolean =>
      JSON.stringify(lasting(run.state, then, then)) === JSON.stringify(lasting(then, then, then));
    for (let attempt = 0; !isRestored(); attempt++) {
      const count = run.state.nodes.length;
      const { text } = await run.okapi(line, 1);
      assert(attempt < 100 && run.state.nodes.length >= count, text);
      interruptions += 1;
    }
    assertProtected(run, before, then);
  });
  assert(interruptions > 10);
});

async function forEachSeed(play: (run: UndoRun) => Promise<void>): Promise<void> {
  for (let seed = 1; seed <= usualOrFull(3, 12); seed++) {
    const run = new UndoRun(await TimelineRun.start(seed));
    await play(run).catch((cause) => Promise.reject(new Error(`seed ${seed}`, { cause })));
  }
}

/** Returns the znodes of `state` that an undo to `then` controls, given the ephemerals of `now`. */
function lasting(state: ModelState, now: ModelState, then: ModelState): unknown[] {
  const isEphemeral = ({ lifetime }: PastNode): boolean => lifetime.kind === 'ephemeral';
  const live = now.nodes.filter(isEphemeral).map(({ path }) => path);
  const existed = new Set(then.nodes.filter((it) => !isEphemeral(it)).map(({ path }) => path));
  const isControlled = ({ path }: PastNode): boolean =>
    !live.some((it) => `${path}/`.startsWith(`${it}/`)) &&
    (existed.has(path) || !live.some((it) => it.startsWith(`${path}/`)));
  return state.nodes
    .filter((node) => !isEphemeral(node) && isControlled(node))
    .map(({ path, data, acl }) => ({ path, data: data?.toString() ?? null, acl }));
}

/**
 * Asserts that after `before` no value below /p had a reader that its own ACL did not have, besides
 * the user. Returns the number of interim ACLs seen.
 */
function assertProtected(run: UndoRun, before: ModelState, then: ModelState): number {
  const readers = ({ acl }: PastNode): string[] =>
    acl.filter(({ perms, id }) => (perms & 17) !== 0 && id.id !== USER.id).map(({ id }) => id.id!);
  const states = run.timeline.model().states.filter((it) => compareInt64(it.zxid, before.zxid) > 0);
  let interimCount = 0;
  for (const node of states.flatMap(({ nodes }) => nodes)) {
    if (!node.path.startsWith('/p')) continue;
    if (node.acl.some(({ perms }) => perms === 0)) interimCount += 1;
    const allowed = [...before.nodes, ...then.nodes]
      .filter(({ path, data }) => path === node.path && String(data) === String(node.data))
      .flatMap(readers);
    const others = readers(node).filter((it) => !allowed.includes(it));
    assert(allowed.includes('anyone') || others.length === 0, `${others} can read ${node.path}`);
  }
  return interimCount;
}

function refused(error: unknown): void {
  if (!isZkError(error) || error.code === ErrorCode.CONNECTIONLOSS) throw error;
}

/** Runs commands and the real client in the virtual time of a {@link TimelineRun}. */
class UndoRun {
  readonly timeline: TimelineRun;
  #clientCount = 0;

  constructor(timeline: TimelineRun) {
    this.timeline = timeline;
  }

  get state(): ModelState {
    return this.timeline.model().states.at(-1)!;
  }

  /** Creates a subtree /p with values that no two writes share, and seals some of its znodes. */
  async fill(client: OkapiClient): Promise<void> {
    const { random } = this.timeline;
    const paths = ['/p', '/p/n'];
    for (let i = 0; i < 8; i++) paths.push(`${random.pick(paths)}/${i}`);
    for (const path of paths) {
      await client.create(path, `${random.next()}`, { acl: random.pick(WRITABLE) });
    }
    for (const path of paths) if (random.chance(40)) await client.setACL(path, random.pick(SEALED));
  }

  /** Gives each znode of /p a writable ACL, and then changes, deletes and creates some. */
  async scramble(client: OkapiClient): Promise<void> {
    const { random } = this.timeline;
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
    const { script, random } = this.timeline;
    const sid = random.pick(script.sids);
    const client = this.#client(sid);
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
      const past = new PastReader({ openTimeline: () => this.timeline.timeline(sid), authors });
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

  #client(sid: number): OkapiClient {
    const { script, random } = this.timeline;
    const host = script.ensemble.network.startHost(`undo-${++this.#clientCount}`);
    const client = new OkapiClient(
      { servers: `${hostName(toServerId(sid))}:${CLIENT_PORT}` },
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
