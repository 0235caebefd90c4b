import { ErrorCode } from '../../../protocol/error-code.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { rareShapesOf } from '../../support/shapes.ts';
import { Violation } from '../checkers/violation.ts';
import { type Call, type ClientHistory, count, type History } from './history.ts';
import { OPEN, type Profile } from './profile.ts';
import { digestOf, READS } from './workload.ts';

type Answered = Call & Required<Pick<Call, 'reply'>>;

/** Error of the conversion of a deadline to ms and back. */
const ROUNDING_US = 0.01;

/** Checks that each ring has delivered its records whole, once and in order. */
export function checkRecords(threads: readonly History[]): void {
  const pushed = new Map(threads.flatMap((thread) => [...thread.pushed]));
  for (const [ring, taken] of threads.flatMap((thread) => [...thread.taken])) {
    const sent = pushed.get(ring) ?? [];
    const at = taken.findIndex((record, i) => record !== sent[i]);
    if (at < 0) continue;
    const what = `record ${at} of ${ring} was sent as ${sent[at]} and received as ${taken[at]}`;
    throw new Violation('RecordsArrive', what);
  }
}

/** Compares the replies that the clients have received with what the main thread has done. */
export class ReplyChecker {
  readonly #profile: Profile;
  readonly #main: History;
  readonly #clients: readonly ClientHistory[];
  readonly #counts: Map<string, number>;
  /** Replies of all clients that have a zxid. */
  readonly #answered: readonly Answered[];

  /** @param counts receives the number of occurrences of each case */
  constructor(profile: Profile, threads: readonly History[], counts: Map<string, number>) {
    this.#profile = profile;
    this.#main = threads[0]!;
    this.#clients = threads.flatMap(({ clients }) => clients);
    this.#counts = counts;
    this.#answered = this.#clients.flatMap(answeredOf);
  }

  /** @throws Violation */
  check(): void {
    for (const client of this.#clients) {
      let lastZxid = 0;
      let lastOnMain: Answered | null = null;
      for (const call of answeredOf(client)) {
        const isOnThread = this.#main.mainXids.get(client.port)?.has(call.xid) !== true;
        const fail = (property: string, what: string): never => {
          const by = isOnThread ? 'its socket thread' : 'the main thread';
          const subject = `client ${client.port} got ${JSON.stringify(call)} from ${by}`;
          throw new Violation(property, `${subject}, but ${what}`);
        };
        if (call.reply.zxid < lastZxid) fail('SessionOrder', `had seen zxid ${lastZxid}`);
        lastZxid = call.reply.zxid;
        if (isOnThread) this.#checkPermission(call, lastOnMain, fail);
        else lastOnMain = call;
        if (!READS.includes(call.op)) continue;
        count(this.#counts, isOnThread ? 'reads on a socket thread' : 'reads on the main thread');
        this.#checkContent(client, call, isOnThread, fail);
        this.#checkFreshness(call, isOnThread, fail);
        this.#checkEvents(client, call, isOnThread, fail);
      }
    }
  }

  /** The reply equals the tree at its zxid, and the client may read the node. */
  #checkContent(client: ClientHistory, call: Answered, isOnThread: boolean, fail: Fail): void {
    const { zxid, err, body, atUs } = call.reply;
    const tree = this.#main.trees.get(zxid) ?? fail('NoTornRead', 'no such zxid exists');
    const node = tree.get(call.path);
    const position = client.calls.indexOf(call);
    const auths = client.calls.filter(({ op }) => op === OpCode.auth);
    const earlier = auths.filter((auth) => client.calls.indexOf(auth) < position);
    const mayRead = (calls: readonly Call[]): boolean =>
      ['world:anyone', `ip:${client.address}`]
        .concat(calls.map(({ path }) => `digest:${digestOf(path)}`))
        .some((id) => node?.readers.includes(id) === true);
    if (this.#profile.requiresAuth && earlier.length === 0) {
      fail('AccessControl', 'has not authenticated');
    }
    if (err === ErrorCode.NOAUTH) {
      if (node === undefined || mayRead(earlier)) fail('AccessControl', 'may read the node');
      count(this.#counts, 'reads without permission');
      return;
    }
    const expected = node === undefined ? '' : node.bodies[call.op];
    if (err !== (node === undefined ? ErrorCode.NONODE : ErrorCode.OK) || body !== expected) {
      fail('NoTornRead', `the tree had ${expected || 'no node'}`);
    }
    if (isOnThread && node !== undefined) {
      for (const shape of rareShapesOf(call.path, 0)) count(this.#counts, shape);
      if (call.op === OpCode.getChildren2) count(this.#counts, 'listing on a socket thread');
    }
    if (call.op === OpCode.getData) {
      // See `fingerprint`.
      const bodyBytes = Number(/^(\d+) bytes/.exec(body)?.[1] ?? 0);
      for (const shape of rareShapesOf('/', bodyBytes)) count(this.#counts, shape);
    }
    if (isOnThread && this.#profile.requiresAuth) count(this.#counts, 'with required auth');
    if (node === undefined || mayRead([])) return;
    // On the main thread, a read that waits for a write may be executed after a later `auth`
    // (docs/guarantees.md#writes).
    if (!mayRead(isOnThread ? earlier : auths.filter(({ sentUs }) => sentUs < atUs))) {
      fail('AccessControl', `only ${node.readers} may read the node`);
    }
    if (isOnThread) count(this.#counts, 'with a digest ACL');
  }

  /** The read sees everything that any client had received before the read was sent. */
  #checkFreshness(call: Answered, isOnThread: boolean, fail: Fail): void {
    for (const { reply, op } of this.#answered) {
      if (reply.atUs > call.sentUs || reply.zxid < call.reply.zxid) continue;
      if (reply.zxid > call.reply.zxid) {
        fail('FreshReads', `a client had received zxid ${reply.zxid} at ${reply.atUs} µs`);
      }
      if (isOnThread && !READS.includes(op) && call.sentUs - reply.atUs < 100) {
        count(this.#counts, 'right after a write');
      }
    }
  }

  /** A client that watches has received the events of all changes that the reply can show. */
  #checkEvents(client: ClientHistory, call: Answered, isOnThread: boolean, fail: Fail): void {
    const watch = client.calls.find(({ op, xid }) => op === OpCode.addWatch && xid < call.xid);
    if (watch?.reply === undefined) return;
    const { trees } = this.#main;
    const events = client.events.slice(0, call.reply.eventCount);
    const seen = new Set(events.map(({ zxid, path }) => `${zxid} ${path}`));
    for (let zxid = watch.reply.zxid + 1; zxid <= call.reply.zxid; zxid++) {
      for (const path of this.#profile.leaves.filter((leaf) => leaf.startsWith(OPEN))) {
        const [before, after] = [trees.get(zxid - 1)?.get(path), trees.get(zxid)?.get(path)];
        if (before?.mzxid === after?.mzxid) continue;
        if (!seen.has(`${zxid} ${path}`)) fail('EventFirst', `no event of ${path} at zxid ${zxid}`);
        if (isOnThread && zxid === call.reply.zxid) count(this.#counts, 'after an event');
      }
    }
  }

  /** A socket thread answers only while it has the tree, and before the deadline. */
  #checkPermission(call: Answered, lastOnMain: Answered | null, fail: Fail): void {
    const { withdrawals, deadlines } = this.#main;
    for (const { fromUs, toUs } of withdrawals) {
      if (fromUs < call.sentUs && call.reply.atUs < toUs) {
        fail('NotAfterWithdrawal', `the tree was withdrawn at ${fromUs} µs`);
      }
    }
    // A deadline is binding for a client that has received later output of the main thread.
    const first = deadlines.findLastIndex(({ toUs }) => toUs < (lastOnMain?.sentUs ?? 0));
    if (first < 0) return;
    const known = deadlines.slice(first).filter(({ fromUs }) => fromUs < call.reply.atUs);
    const untilUs = Math.max(...known.map((deadline) => deadline.untilUs));
    if (call.sentUs > untilUs + ROUNDING_US) fail('NotAfterDeadline', `it was ${untilUs} µs`);
    if (call.sentUs > untilUs - 200) count(this.#counts, 'shortly before the deadline');
  }
}

type Fail = (property: string, what: string) => never;

function answeredOf({ calls }: ClientHistory): Answered[] {
  return calls.filter(
    (call): call is Answered =>
      call.op !== OpCode.auth &&
      call.reply !== undefined &&
      call.reply.err !== ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH,
  );
}
