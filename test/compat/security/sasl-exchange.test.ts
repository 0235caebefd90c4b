/**
 * The exchange of tokens with DIGEST-MD5, byte for byte: Apache's server and Okapi receive the same
 * tokens, and each case has the same result.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { OpCode } from '../../../protocol/op-code.ts';
import {
  type DigestFacts,
  digestResponse,
} from '../../../security/sasl/digest-md5/digest-response.ts';
import { ReceivedFrames } from '../../sim/network-client.ts';
import { handshakeFrame, requestFrame } from '../../support/frames.ts';
import { SASL_TARGETS, startWithSasl, USERS, writeJaasFile } from '../../support/sasl-servers.ts';
import type { TestServer } from '../../support/test-server.ts';
import { WireClient } from '../../support/wire-client.ts';

const CHALLENGE =
  /^realm="zk-sasl-md5",nonce="([A-Za-z0-9+/]{40})",charset=utf-8,algorithm=md5-sess$/;

/** What a client answers to the challenge; everything else is as it should be. */
type Answer = Partial<Pick<DigestFacts, 'user' | 'password' | 'uri'>> & {
  readonly authzid?: string;
  /** Directives that replace others, or are new; null omits one. */
  readonly directives?: Readonly<Record<string, string | null>>;
  readonly edit?: (answer: string) => string;
};

type Case = {
  readonly name: string;
  /** The first token; empty by default. */
  readonly first?: string;
  readonly answer?: Answer;
  /** Tokens after it. */
  readonly more?: readonly string[];
  /** `challenge`, `proof`, `error <code>`, and the identities at the end or `closed`. */
  readonly result: readonly string[];
};

const BOB = ['challenge', 'proof', 'sasl:bob'];
const FAILED = ['challenge', 'error -115', 'closed'];

const CASES: readonly Case[] = [
  { name: 'right password', result: BOB },
  { name: 'a first token that is not empty', first: 'abc', result: BOB },
  {
    name: 'super user',
    answer: { user: 'super', password: USERS.super },
    result: ['challenge', 'proof', 'sasl:super super:'],
  },
  {
    name: 'user and password in Latin-1',
    answer: { user: 'müller', password: USERS.müller },
    result: ['challenge', 'proof', 'sasl:müller'],
  },
  {
    name: 'user and password in UTF-8',
    answer: { user: 'анна', password: USERS.анна },
    result: ['challenge', 'proof', 'sasl:анна'],
  },
  { name: 'wrong password', answer: { password: 'bobo' }, result: FAILED },
  { name: 'unknown user', answer: { user: 'eve' }, result: FAILED },
  { name: 'the name of another user', answer: { authzid: 'super' }, result: FAILED },
  { name: 'its own name', answer: { authzid: 'bob' }, result: BOB },
  { name: 'an empty name', answer: { authzid: '' }, result: FAILED },
  { name: 'a URI in other letters', answer: { uri: 'ZooKeeper/ZK-sasl-md5' }, result: BOB },
  { name: 'a URI of another server', answer: { uri: 'zookeeper/zk1' }, result: FAILED },
  { name: 'no charset', answer: { directives: { charset: null } }, result: BOB },
  { name: 'another charset', answer: { directives: { charset: 'latin1' } }, result: FAILED },
  { name: 'no quality of protection', answer: { directives: { qop: null } }, result: BOB },
  { name: 'integrity', answer: { directives: { qop: 'auth-int' } }, result: FAILED },
  { name: 'another nonce', answer: { directives: { nonce: '"x"' } }, result: FAILED },
  { name: 'another realm', answer: { directives: { realm: '"x"' } }, result: FAILED },
  { name: 'any nc', answer: { directives: { nc: '00000002' } }, result: BOB },
  { name: 'a second nonce-count', answer: { directives: { 'nonce-count': '2' } }, result: FAILED },
  ...['username', 'realm', 'nonce', 'cnonce', 'digest-uri', 'response'].map((name) => ({
    name: `no ${name}`,
    answer: { directives: { [name]: null } },
    result: FAILED,
  })),
  { name: 'unknown directives', answer: { edit: (it) => `${it},x=1,x="2,"` }, result: BOB },
  { name: 'a repeated directive', answer: { edit: (it) => `${it},QOP=auth` }, result: FAILED },
  { name: 'blanks', answer: { edit: (it) => ` ${it.replaceAll(',', ' ,\r\n')}, ` }, result: BOB },
  { name: 'no commas', answer: { edit: (it) => it.replaceAll(',', ' ') }, result: BOB },
  { name: 'escapes', answer: { edit: (it) => it.replace('"bob"', '"b\\ob"') }, result: BOB },
  { name: 'an open quote', answer: { edit: (it) => `${it},x="` }, result: FAILED },
  { name: 'text after a quote', answer: { edit: (it) => `${it},x="1"2` }, result: FAILED },
  { name: 'no value', answer: { edit: (it) => `${it},x=` }, result: FAILED },
  { name: 'no directives', answer: { edit: () => 'bob' }, result: FAILED },
  { name: 'nothing', answer: { edit: () => '' }, result: FAILED },
  {
    name: 'a long answer',
    answer: { edit: (it) => `${it},x=${'1'.repeat(4096)}` },
    result: FAILED,
  },
  { name: 'a long first token', first: 'x'.repeat(4097), result: ['error -115', 'closed'] },
  {
    name: 'a token after the end',
    more: [''],
    result: ['challenge', 'proof', 'error -115', 'closed'],
  },
];

function answerTo(
  nonce: string,
  { user = 'bob', password = USERS.bob, ...answer }: Answer,
): string {
  const { uri = 'zookeeper/zk-sasl-md5', authzid, directives = {}, edit = (it) => it } = answer;
  const facts: DigestFacts = {
    ...{ user, password, uri, realm: 'zk-sasl-md5', nonce: Buffer.from(nonce) },
    cnonce: Buffer.from('abc'),
    authzid: authzid === undefined ? null : Buffer.from(authzid),
  };
  const all: Record<string, string | null> = {
    ...{ charset: 'utf-8', username: `"${user}"`, realm: '"zk-sasl-md5"', nonce: `"${nonce}"` },
    ...{ nc: '00000001', cnonce: '"abc"', 'digest-uri': `"${uri}"`, maxbuf: '65536', qop: 'auth' },
    response: digestResponse(facts, 'client'),
    ...(authzid === undefined ? {} : { authzid: `"${authzid}"` }),
    ...directives,
  };
  const given = Object.entries(all).filter(([, value]) => value !== null);
  return edit(given.map(([name, value]) => `${name}=${value}`).join(','));
}

/** Executes a case on a new connection. */
async function resultOf(server: TestServer, { first = '', answer = {}, more = [] }: Case) {
  const client = await WireClient.open(server);
  const frames = new ReceivedFrames();
  let xid = 0;
  const ask = async (bytes: Buffer) => {
    await client.write(bytes);
    const payload = await client.next();
    return payload && frames.decode(payload);
  };
  const say = async (token: string): Promise<string> => {
    xid += 1;
    const write = (w: { writeBuffer(bytes: Buffer): void }): void =>
      w.writeBuffer(Buffer.from(token));
    const reply = await ask(requestFrame({ op: OpCode.sasl, write }, xid));
    if (reply?.kind !== 'reply') return 'closed';
    assert.deepEqual([reply.xid, reply.zxid], [xid, { hi: 0, lo: 0 }]);
    const body = reply.body.readBuffer();
    if (reply.err === 0) return Buffer.from(body ?? []).toString();
    assert.equal(body, null);
    return `error ${reply.err}`;
  };
  await ask(handshakeFrame());
  const challenge = await say(first);
  const nonce = CHALLENGE.exec(challenge)?.[1];
  const result = [nonce === undefined ? challenge : 'challenge'];
  if (nonce !== undefined) {
    for (const token of [answerTo(nonce, answer), ...more]) {
      const reply = await say(token);
      result.push(/^rspauth=[0-9a-f]{32}$/.test(reply) ? 'proof' : reply);
    }
  }
  if (result.at(-1)?.startsWith('error') === true) {
    await client.until(() => false);
    result.push(client.closed ? 'closed' : 'open');
  } else {
    const reply = await ask(requestFrame({ op: OpCode.whoAmI }, xid + 1));
    assert(reply?.kind === 'reply');
    const ids = Array.from({ length: reply.body.readInt() }, () => {
      const scheme = reply.body.readString();
      return `${scheme}:${reply.body.readString()}`;
    });
    result.push(
      ids
        .filter((id) => !id.startsWith('ip:'))
        .toSorted()
        .join(' '),
    );
  }
  client.disconnect('fin');
  return result;
}

describe('tokens of SASL', { concurrency: 1 }, () => {
  for (const target of SASL_TARGETS) {
    test(`${target.name} accepts the right ones`, { skip: target.skip }, async (t) => {
      const server = await startWithSasl(t, target, await writeJaasFile(t), { superUser: 'super' });
      const results = await Promise.all(CASES.map((it) => resultOf(server, it)));
      assert.deepEqual(
        Object.fromEntries(CASES.map(({ name }, i) => [name, results[i]])),
        Object.fromEntries(CASES.map(({ name, result }) => [name, result])),
      );
    });
  }
});
