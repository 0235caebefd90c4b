import assert from 'node:assert/strict';
import { toServerId } from '../../../../election/membership/server-id.ts';
import type { Link } from '../../../../election/ports.ts';
import { AcceptedLink } from '../../../../election/sasl/accepted-link.ts';
import { type PeerPort, saslPeersOf } from '../../../../election/sasl/sasl-peers.ts';
import { encodeInitialMessage } from '../../../../protocol/election-handshake.ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { encodeNotification } from '../../../../protocol/notification.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { encodeAuthMessage, MAX_AUTH_TOKEN_BYTES } from '../../../../protocol/quorum-auth.ts';
import {
  decodeEpochAck,
  encodeEpochAck,
  encodeInt,
  encodeLearnerInfo,
  PROTOCOL_VERSION,
} from '../../../../protocol/quorum-bodies.ts';
import { encodePacket, encodeQuorumPacket } from '../../../../protocol/quorum-packet.ts';
import { hostName } from '../../../sim/ensemble/sim-member.ts';
import { EnsembleScript } from '../../../unit/server/ensemble-script.ts';
import { type Entry, inChunks, shared, type Target } from '../target.ts';

const PORTS = { quorum: 2888, election: 3888 } as const;
const MEMBERS = 'server.1=a:1:2:participant;0.0.0.0:3\nserver.2=[::1]:1:2:observer\n';

/** The ports between servers: of a simulated ensemble without SASL, and the exchange of SASL. */
export async function peerPortsTarget(): Promise<Target> {
  const greeting = (lo: number) =>
    encodeInitialMessage({ sid: { hi: 0, lo }, endpoints: [{ host: '::1', port: 1 }] });
  const one = { hi: 0, lo: 1 };
  const vote = {
    state: 'LOOKING',
    leader: one,
    zxid: one,
    electionEpoch: one,
    peerEpoch: one,
    lineage: null,
  } as const;
  const votes = [`${MEMBERS}version=0`, `${MEMBERS}group.1=1\nweight.1=1\nversion=0`].map(
    (config) => encodeNotification({ ...vote, config }),
  );
  const data = encodeLearnerInfo({
    serverid: { hi: 0, lo: 9 },
    protocolVersion: PROTOCOL_VERSION,
    configVersion: INT64_ZERO,
  });
  const authinfo = [{ scheme: 'ip', id: '1' }];
  const infos = [PacketType.FOLLOWERINFO, PacketType.OBSERVERINFO].map((type) =>
    encodeQuorumPacket({ type, zxid: INT64_ZERO, data, authinfo }),
  );
  const epochAck = encodePacket(PacketType.ACKEPOCH, INT64_ZERO, encodeInt(0));
  const capabilities = encodeEpochAck({ ...decodeEpochAck(encodeInt(0)), keeper: 'announced' });
  const keeperAck = encodePacket(PacketType.ACKEPOCH, INT64_ZERO, capabilities);
  return {
    sources:
      /^(protocol\/(election-|notification|quorum-(auth|bodies|packet-r))|election\/(membership\/(quorum-config|server-line)|sasl\/accepted|vote\/(connection-m|notified|pending)))/,
    entries: [
      openPort(
        'election',
        votes.flatMap((it) =>
          [3, 9].map((id) => Buffer.concat([greeting(id), encodeInt(it.length), it])),
        ),
      ),
      openPort(
        'quorum',
        infos.flatMap((it) => [epochAck, keeperAck].map((rest) => Buffer.concat([it, rest]))),
      ),
      await portWithSasl('election', greeting(3)),
      await portWithSasl('quorum', infos[0]!),
    ],
  };
}

/** The caller counts as a member, so it may cause an election. It must not crash a server. */
function openPort(port: PeerPort, seeds: readonly Buffer[]): Entry {
  const withEnsemble = shared(100, async () => {
    const script = EnsembleScript.make({
      latencyMs: [0, 0],
      settings: { 'clickhouse.enabled': true },
    });
    for (const sid of [1, 2]) script.ensemble.member(sid).start();
    await script.until(() => script.modeOf(2) === 'leader');
    return { script, caller: script.ensemble.network.startHost('caller') };
  });
  const run = (input: Buffer) =>
    withEnsemble(async ({ script, caller }) => {
      let isAnswered = false;
      const link: Link = caller.dial({ host: hostName(toServerId(2)), port: PORTS[port] }, 1000, {
        onOpen: () => inChunks(input).map((chunk) => link.write(chunk)),
        onData: () => {
          isAnswered = true;
        },
        onClosed: ignore,
      });
      await script.run(20);
      link.destroy();
      await script.run(20);
      return isAnswered;
    });
  return { name: `${port} port`, format: 'frames', maxBytes: 512 * 1024, seeds, run };
}

/** @param first the first message of a server on this port */
async function portWithSasl(port: PeerPort, first: Buffer): Promise<Entry> {
  const own = { user: 'member', password: 'secret' };
  const users = new Map([[own.user, own.password]]);
  const { acceptor, login } = saslPeersOf({ isRequired: true, users, own }, null, () => 'nonce');
  const { client } = await login!.begin('host');
  const response = client.respond(acceptor.newExchange().reply(client.start())!);
  const exchange = [client.start(), response].map((token) =>
    encodeAuthMessage({ status: 0, token }),
  );
  const passes = (input: Buffer, { isRequired }: { isRequired: boolean }): boolean => {
    const peers = { isRequired, login, acceptor: { ...acceptor, refusalOf: () => null } };
    let [isOpen, hasPassed] = [true, false];
    const end = (): void => {
      isOpen = false;
    };
    const link = {
      write: ignore,
      pause: ignore,
      resume: ignore,
      end,
      destroy: end,
      unsentBytes: 0,
    };
    const accepted = new AcceptedLink({ port, peers, onFailed: ignore }, link);
    accepted.start({
      onData: () => {
        hasPassed = true;
      },
      onClosed: ignore,
    });
    for (const chunk of inChunks(input)) if (isOpen) accepted.onData(chunk);
    return hasPassed;
  };
  const proof = /response=(\w+)/.exec(response.toString())![1]!;
  return {
    name: `${port} port with SASL`,
    format: 'frames',
    maxBytes: MAX_AUTH_TOKEN_BYTES,
    seeds: [Buffer.concat(port === 'election' ? [first, ...exchange] : [...exchange, first])],
    run(input) {
      passes(input, { isRequired: false });
      const hasPassed = passes(input, { isRequired: true });
      assert(!hasPassed || input.includes(proof), 'nothing passes without the password');
      return hasPassed;
    },
  };
}

function ignore(): void {}
