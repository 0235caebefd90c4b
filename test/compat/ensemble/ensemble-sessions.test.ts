/**
 * Replies about sessions in an ensemble, with local sessions and without a quorum. Apache's and
 * Okapi's servers receive the same requests.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { Int64 } from 'jute-ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { noteOf, type Received, ReceivedFrames } from '../../sim/network-client.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type MemberKind } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import {
  type HandshakeOptions,
  handshakeFrame,
  requestFrame,
  type SentOperation,
} from '../../support/frames.ts';
import { create, multi, onPath, read, setData } from '../../support/vectors/requests.ts';
import { WireClient } from '../../support/wire-client.ts';

type Credentials = { readonly sessionId: Int64; readonly passwd: Buffer };

const EPHEMERAL = { flags: 1 };

/** One connection. Records received packets in short form, and the end as `closed`. */
class Conversation {
  readonly #wire: Promise<WireClient>;
  readonly #frames = new ReceivedFrames();
  #xid = 0;
  credentials: Credentials | null = null;

  constructor(port: number) {
    this.#wire = WireClient.open({ port });
  }

  async hello(options: HandshakeOptions = {}): Promise<string> {
    const frame = await this.#exchange(handshakeFrame({ timeOutMs: 10_000, ...options }));
    if (frame === 'closed') return frame;
    if (frame.kind === 'connected' && frame.response.timeOut > 0) {
      const { sessionId, passwd } = frame.response;
      this.credentials = { sessionId, passwd: Buffer.from(passwd ?? []) };
    }
    return noteOf(frame);
  }

  async ask(operation: SentOperation): Promise<string> {
    this.#xid += 1;
    const frame = await this.#exchange(requestFrame(operation, this.#xid));
    return frame === 'closed' ? frame : noteOf(frame);
  }

  async end(): Promise<void> {
    (await this.#wire).disconnect('fin');
  }

  async #exchange(bytes: Buffer): Promise<Received | 'closed'> {
    const wire = await this.#wire;
    wire.send(bytes);
    const payload = await wire.next();
    return payload === undefined ? 'closed' : this.#frames.decode(payload);
  }
}

/** Sends the same requests to an ensemble of either kind, and returns the replies. */
async function talk(t: TestContext, kind: MemberKind): Promise<readonly string[]> {
  const ensemble = await Ensemble.make(
    { 1: { kind }, 2: { kind }, 3: { kind }, 4: { kind, role: 'observer' } },
    {
      config: { localSessionsEnabled: 'true', localSessionsUpgradingEnabled: 'true' },
      properties: { 'readonlymode.enabled': 'true' },
    },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll([2, 3]);
  const config = { localSessionsUpgradingEnabled: 'false' };
  await Promise.all([ensemble.start(1, { config }), ensemble.start(4)]);
  const lines: string[] = [];
  const conversations: Conversation[] = [];
  const at = (sid: number): Conversation => {
    const conversation = new Conversation(ensemble.member(sid).ports.client);
    conversations.push(conversation);
    return conversation;
  };
  const note = async (what: string, answer: Promise<string>): Promise<void> => {
    lines.push(`${what}: ${await answer}`);
  };

  const fixed = at(1);
  await note('a local session', fixed.hello());
  await note('that can’t be upgraded makes an ephemeral', fixed.ask(create('/e1', EPHEMERAL)));
  const both = multi(OpCode.multi, [create('/with-e1'), create('/e1', EPHEMERAL)]);
  await note('in a multi', fixed.ask(both));
  await note('of which nothing is done', fixed.ask(read(OpCode.exists, '/with-e1')));
  await note('a plain node', fixed.ask(create('/p1')));
  await note('goes to another server', at(2).hello(fixed.credentials!));
  for (const sid of [2, 3, 4]) {
    const first = at(sid);
    await note(`a local session of ${sid}`, first.hello());
    await note('makes an ephemeral', first.ask(create(`/e${sid}`, EPHEMERAL)));
    const moved = at((sid % 4) + 1);
    await note('goes to another server', moved.hello(first.credentials!));
    await note('writes there', moved.ask(setData(`/e${sid}`, 'moved')));
    await note('writes over the old connection', first.ask(setData(`/e${sid}`, 'old')));
    const { sessionId } = first.credentials!;
    await note('a wrong password', at(sid).hello({ sessionId, passwd: Buffer.alloc(16) }));
    const ahead = { ...first.credentials!, lastZxidSeen: { hi: 99, lo: 0 } };
    await note('one that has seen more', at(sid).hello(ahead));
  }

  const global = at(1);
  const owner = at(3);
  await owner.hello();
  await owner.ask(create('/of-the-ensemble', EPHEMERAL));
  await note('a session of the ensemble at 1', global.hello(owner.credentials!));
  for (const sid of [2, 3]) await ensemble.member(sid).end('SIGKILL');
  const { client } = ensemble.member(1).ports;
  while ((await fourLetterWord(client, 'isro')) !== 'ro');
  await note('without a quorum, a client that writes', at(1).hello());
  await note('one of before 3.4', at(1).hello({ readOnly: undefined }));
  await note('one of the ensemble', at(1).hello({ ...owner.credentials!, readOnly: true }));
  const reader = at(1);
  await note('one that reads', reader.hello({ readOnly: true }));
  await note('reads', reader.ask(read(OpCode.getData, '/p1', true)));
  await note('does not write', reader.ask(create('/x')));
  await note('nor in a multi', reader.ask(multi(OpCode.multi, [create('/x')])));
  await note('nor syncs', reader.ask(onPath(OpCode.sync, '/')));
  await note('and goes', reader.ask({ op: OpCode.closeSession }));
  for (const conversation of conversations) await conversation.end();
  return lines;
}

describe('sessions of an ensemble', { skip: skipWithoutApache() }, () => {
  it('behave as in Apache’s ensembles when they are local, moved, or without a quorum', async (t) => {
    const [apache, okapi] = [await talk(t, 'apache'), await talk(t, 'okapi')];
    // Okapi returns the specific error. Apache returns SESSIONEXPIRED within the reply
    // (docs/reference/compatibility.md, «Local sessions»).
    assert.ok(okapi.includes('in a multi: reply 2 -120'));
    // Under load, Apache's leader can take a session that moved for one that is elsewhere, and
    // closes its connection.
    assert.equal(okapi.filter((line) => line === 'writes there: reply 1 0').length, 3);
    const others = (lines: readonly string[]): readonly string[] =>
      lines.filter((line) => !/^(?:in a multi|writes there): /.test(line));
    assert.deepEqual(others(okapi), others(apache));
  });
});
