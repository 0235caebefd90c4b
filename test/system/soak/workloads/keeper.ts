/**
 * Pipelines of the requests of ClickHouse Keeper. Each session has a subtree of its own, so that a
 * model knows every reply and event. As in ClickHouse, a session ends with its connection.
 */
import { inspect, isDeepStrictEqual } from 'node:util';
import { type Int64, JuteReader } from 'jute-ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { Stat } from '../../../../protocol/generated/data.ts';
import { INT64_ZERO, int64FromNumber } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { requestFrame, requestOf } from '../../../support/frames.ts';
import { KeeperModel, ModelWatches, watchesOf } from '../../../support/keeper-model.ts';
import {
  decodeOutcome,
  encodeRequest,
  FLAGS_PATH,
  type KeeperRequest,
  type Outcome,
} from '../../../support/keeper-requests.ts';
import { drawSubtreePaths, RandomKeeperRequests } from '../../../support/random-keeper-requests.ts';
import { Violation } from '../checks/violation.ts';
import { ConnectionLost, newSession, RawConnection } from '../raw-connection.ts';
import { actors, pause, repeat, type Stage, targetOf } from '../stage.ts';
import { succeed } from './reconnects.ts';

const PARENT = '/soak-keeper';
const SESSION_TIMEOUT_MS = 10_000;
const PIPELINES_OF_SESSION = 20;
const LOSSES: readonly number[] = [ErrorCode.SESSIONEXPIRED, ErrorCode.SESSIONMOVED];

export function keeper(stage: Stage): Promise<void> {
  const { addresses, random } = stage;
  let sessionCount = 0;
  return actors(addresses.ports.length, (index) => {
    /** Subtrees that a lost connection has left behind. */
    const left: string[] = [];
    return repeat(stage, 100, async () => {
      const session = newSession(SESSION_TIMEOUT_MS);
      const target = targetOf(addresses, { index, isSecure: random.chance(20) });
      const connection = new RawConnection(target, session);
      try {
        await connection.opened;
        // A new leader withholds the flags until it knows all voters.
        if (
          (await connection.codeOf(requestOf(OpCode.getData, FLAGS_PATH, false))) === ErrorCode.OK
        ) {
          const top = `${PARENT}/${sessionCount++}`;
          left.push(top);
          await succeed(connection, frameOf({ kind: 'createIfNotExists', path: PARENT, data: '' }));
          const sessionId = new JuteReader().reset(session.id).readLong();
          await work(stage, connection, { top, sessionId });
          for (; left.length > 0; left.pop()) {
            const path = left.at(-1)!;
            await succeed(connection, frameOf({ kind: 'removeRecursive', path, limit: 10_000 }));
          }
        }
        await succeed(connection, requestOf(OpCode.closeSession));
      } catch (error) {
        if (!(error instanceof ConnectionLost)) throw error;
      } finally {
        connection.destroy();
      }
    });
  });
}

async function work(
  { random, tally, load, stopping }: Stage,
  connection: RawConnection,
  { top, sessionId }: { readonly top: string; readonly sessionId: Int64 },
): Promise<void> {
  const model = KeeperModel.below(PARENT);
  const watches = new ModelWatches();
  const paths = drawSubtreePaths(random, top);
  const source = new RandomKeeperRequests(random, { paths, unknownFields: ['ctime', 'mtime'] });
  const origin = { sessionId, digest: null, zxid: INT64_ZERO, time: INT64_ZERO };
  for (let count = 0; count < PIPELINES_OF_SESSION && !stopping.aborted; count += 1) {
    const draft = model.fork();
    const requests = Array.from({ length: random.between(1, 30) }, () => {
      const request = source.next(draft, origin);
      draft.execute(request, origin);
      return request;
    });
    const replies: { readonly code: number; readonly zxid: number; readonly body: Buffer }[] = [];
    await connection.ask(requests.map(frameOf), ({ code, zxid, bytes, start, end }) => {
      replies.push({ code, zxid, body: Buffer.from(bytes.subarray(start, end)) });
    });
    const events: string[] = [];
    for (const [at, { code, zxid, body }] of replies.entries()) {
      const request = requests[at]!;
      const seen = withoutTimes(decodeOutcome(request, code, new JuteReader().reset(body)));
      if ([seen, ...(seen.results ?? [])].some(({ err }) => LOSSES.includes(err))) {
        throw new ConnectionLost();
      }
      const verdict = model.execute(request, { ...origin, zxid: int64FromNumber(zxid) }, seen);
      mustEqual(request, seen, verdict.outcome);
      watches.add(watchesOf(request, seen));
      for (const change of verdict.changes.flat()) {
        events.push(...watches.fire(change, origin).map(({ path }) => path));
      }
    }
    mustEqual('events', connection.events.splice(0).sort(), events.sort());
    tally.replies += replies.length + events.length;
    tally.rounds += 1;
    await pause(random.below(100) / load, stopping);
  }
}

function frameOf(request: KeeperRequest): Buffer {
  return requestFrame(encodeRequest(request), 0);
}

function mustEqual(subject: unknown, found: unknown, expected: unknown): void {
  if (isDeepStrictEqual(found, expected)) return;
  const [what, is, shouldBe] = [subject, found, expected].map((it) => inspect(it, { depth: 9 }));
  throw new Violation('KeeperModel', `${what}: the server has ${is}, and the model ${shouldBe}`);
}

/** Only the leader knows the time of a write. */
function withoutTimes(outcome: Outcome): Outcome {
  const clear = (it: Stat): Stat => ({ ...it, ctime: INT64_ZERO, mtime: INT64_ZERO });
  const { stat, stats, results } = outcome;
  return {
    ...outcome,
    ...(stat && { stat: clear(stat) }),
    ...(stats && { stats: stats.map(clear) }),
    ...(results && { results: results.map(withoutTimes) }),
  };
}
