/**
 * Four-letter words and metrics of each member of an ensemble, compared with those of Apache's
 * members in the same state.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { JuteReader } from 'jute-ts';
import { NOT_SERVING } from '../../../protocol/admin-words.ts';
import { readGetDataResponse, writeReconfigRequest } from '../../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import { ServerMetrics } from '../../../server/metrics/server-metrics.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type MemberKind } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { OWN_METRICS, UNMEASURED_NAMES } from '../../support/own-metrics.ts';
import { create, read } from '../../support/vectors/requests.ts';
import { LONG_SESSION, WireSession } from '../../support/wire-client.ts';
import { withName } from '../clients/comparable-reply.ts';

const ROLES = { 1: 'follower', 3: 'leader', 4: 'observer' } as const;
type Sid = keyof typeof ROLES;
const SIDS = [1, 3, 4] as const;
/** The last two reset what the others show. */
const WORDS = [
  'srvr',
  'mntr',
  'conf',
  'isro',
  'dump',
  'stat',
  'cons',
  'wchs',
  'wchc',
  'wchp',
  'dirs',
  'ruok',
  'gtmk',
  'hash',
  'crst',
  'srst',
] as const;
type Answers = Readonly<Record<(typeof WORDS)[number], string>>;

/** An ensemble after a few writes, and the answers of its members. */
class Seen {
  readonly #ensemble: Ensemble;
  readonly answers = new Map<Sid, Answers>();
  readonly configs = new Map<Sid, unknown>();

  private constructor(ensemble: Ensemble) {
    this.#ensemble = ensemble;
  }

  static async make(kind: MemberKind): Promise<Seen> {
    const ensemble = await Ensemble.make({
      1: { kind },
      2: { kind },
      3: { kind },
      4: { kind, role: 'observer' },
    });
    const seen = new Seen(ensemble);
    try {
      // The others find a leader that has the txns that they lack.
      await ensemble.startAll([2, 3]);
      await ensemble.startAll([1, 4]);
      await seen.#ask();
    } catch (error) {
      await ensemble.remove();
      throw error;
    }
    return seen;
  }

  async #ask(): Promise<void> {
    const sessions: WireSession[] = [];
    for (const sid of SIDS) {
      const session = await WireSession.open(
        { host: '127.0.0.1', port: this.#portOf(sid) },
        LONG_SESSION,
      );
      sessions.push(session);
      const { op, write } = create(`/of-${sid}`, { flags: 1 });
      await session.get({ op, what: 'create', write });
      const watched = read(OpCode.getData, `/of-${sid}`, true);
      await session.get({ ...watched, what: 'getData' });
    }
    for (const sid of SIDS) await this.#untilCaughtUp(sid);
    for (const sid of SIDS) {
      const answers = new Map<string, string>();
      for (const word of WORDS) {
        const answer = word === 'dump' ? await this.#dump(sid) : await this.say(sid, word);
        answers.set(word, this.#named(answer));
      }
      this.answers.set(sid, Object.fromEntries(answers) as Answers);
    }
    for (const [index, sid] of SIDS.entries()) {
      this.configs.set(sid, await this.#configOf(sessions[index]!));
    }
    for (const session of sessions) session.disconnect();
  }

  /** Asks until two answers are equal: Apache's can miss sessions that are heard from meanwhile. */
  async #dump(sid: Sid): Promise<string> {
    let answer = await this.say(sid, 'dump');
    for (;;) {
      const next = await this.say(sid, 'dump');
      if (comparable(next) === comparable(answer)) return answer;
      answer = next;
    }
  }

  /** Returns the results of getConfig and reconfig. */
  async #configOf(session: WireSession): Promise<unknown> {
    const { op, write } = read(OpCode.getData, CONFIG_PATH);
    const body = await session.get({ op, what: 'getData', write });
    const { data, stat } = readGetDataResponse(new JuteReader().reset(body));
    const text = this.#named(Buffer.from(data ?? []).toString());
    const members = { joiningServers: null, leavingServers: '2', newMembers: null };
    const { err } = await session.ask({
      op: OpCode.reconfig,
      write: (w) => writeReconfigRequest(w, { ...members, curConfigId: INT64_MINUS_ONE }),
    });
    return { text, stat: { ...stat, mtime: null }, reconfig: err };
  }

  say(sid: Sid, word: string): Promise<string> {
    return fourLetterWord(this.#portOf(sid), word);
  }

  /**
   * Stops so many members that the remaining ones have no quorum. Resolves when server 1 has
   * noticed.
   */
  async loseQuorum(): Promise<void> {
    for (const sid of [2, 3]) await this.#ensemble.member(sid).end('SIGKILL');
    while ((await this.say(1, 'srvr')).includes('Mode:'));
  }

  remove(): Promise<void> {
    return this.#ensemble.remove();
  }

  #portOf(sid: Sid): number {
    return this.#ensemble.member(sid).ports.client;
  }

  /** Resolves when a member has all created nodes. */
  async #untilCaughtUp(sid: Sid): Promise<void> {
    while (!(await this.say(sid, 'srvr')).includes('Node count: 8\n'));
  }

  /** Replaces ports and folders by names, so that the output of two ensembles can be equal. */
  #named(text: string): string {
    let named = text;
    for (const { sid, ports, dataDir } of this.#ensemble.members.values()) {
      named = withName(named, dataDir, `<data of ${sid}>`);
      for (const [name, port] of Object.entries(ports)) {
        named = withName(named, String(port), `<${name} port of ${sid}>`);
      }
    }
    return named;
  }
}

describe('members of an ensemble report the same state as Apache’s', {
  skip: skipWithoutApache(),
}, () => {
  const ensembles = new Map<MemberKind, Seen>();
  const both = (sid: Sid, word: keyof Answers): readonly [apache: string, okapi: string] => {
    const [apache, okapi] = (['apache', 'okapi'] as const).map(
      (kind) => ensembles.get(kind)!.answers.get(sid)![word],
    );
    return [apache!, okapi!];
  };

  before(async () => {
    for (const kind of ['apache', 'okapi'] as const) ensembles.set(kind, await Seen.make(kind));
  });
  after(async () => {
    for (const ensemble of ensembles.values()) await ensemble.remove();
  });

  for (const sid of SIDS) {
    it(`as ${ROLES[sid]}, in every four-letter word but mntr and envi`, () => {
      for (const word of WORDS.filter((it) => it !== 'mntr')) {
        const [apache, okapi] = both(sid, word);
        assert.equal(comparable(okapi), comparable(apache), word);
      }
    });

    it(`as ${ROLES[sid]}, in mntr, with the same names and values`, () => {
      const [apache, okapi] = both(sid, 'mntr').map(figuresOf);
      const own = new Set(OWN_METRICS);
      const names = (figures: ReadonlyMap<string, string>): string[] =>
        [...figures.keys()].filter((name) => !own.has(name) && !isKeyed(name)).sort();
      assert.deepEqual(names(okapi!), names(apache!));
      const facts = (figures: ReadonlyMap<string, string>): unknown =>
        FACTS.map((name) => [name, figures.get(name)]);
      assert.deepEqual(facts(okapi!), facts(apache!));
    });

    it(`as ${ROLES[sid]}, with a value for every metric that Apache measures there`, () => {
      const [apache, okapi] = both(sid, 'mntr').map(figuresOf);
      const missing: string[] = [];
      for (const name of new ServerMetrics().byName.keys()) {
        const isMeasured = (figures: ReadonlyMap<string, string>): boolean =>
          [name, `cnt_${name}`].some((key) => Number(figures.get(key) ?? 0) > 0);
        if (isMeasured(apache!) && !isMeasured(okapi!) && !UNMEASURED_NAMES.includes(name))
          missing.push(name);
      }
      assert.deepEqual(
        missing.filter((name) => !BY_CHANCE.has(name)),
        [],
      );
    });
  }

  it('in the node of the configuration, which reconfig cannot change', () => {
    const [apache, okapi] = [ensembles.get('apache')!, ensembles.get('okapi')!];
    assert.deepEqual([...okapi.configs], [...apache.configs]);
    assert.match(JSON.stringify(okapi.configs.get(1)), /"reconfig":-123/);
  });

  it('in every four-letter word when there is no quorum', async () => {
    for (const ensemble of ensembles.values()) await ensemble.loseQuorum();
    const answers = async (kind: MemberKind): Promise<readonly string[]> => {
      return Promise.all(
        WORDS.map(async (word) => `${word}: ${await ensembles.get(kind)!.say(1, word)}`),
      );
    };
    const okapi = await answers('okapi');
    assert.deepEqual(okapi, await answers('apache'));
    assert.ok(okapi.includes(`srvr: ${NOT_SERVING}\n`));
  });
});

/** Metrics whose values are equal on two ensembles after the same operations. */
const FACTS: readonly string[] = [
  'server_state',
  'peer_state',
  'observer_master_id',
  'quorum_size',
  'learners',
  'synced_followers',
  'synced_non_voting_followers',
  'synced_observers',
  'pending_syncs',
  'last_proposal_size',
  'min_proposal_size',
  'max_proposal_size',
  'global_sessions',
  'local_sessions',
  'ephemerals_count',
  'znode_count',
  'commit_count',
  'proposal_count',
  'looking_count',
  'learner_proposal_received_count',
  'learner_commit_received_count',
];

/** Metrics that depend on the course of a start, not on the state of a member. */
const BY_CHANCE: ReadonlySet<string> = new Set([
  'diff_count',
  'inflight_diff_count',
  'snapshottime',
  'startup_snap_load_time',
  // Requests that had to wait there.
  'request_throttle_queue_time_ms',
  // It is 0 as soon as one request takes less than a millisecond.
  'min_latency',
]);

/** Returns whether the metric has a key. It exists only when a value was counted for the key. */
function isKeyed(name: string): boolean {
  return /_(?:learner_handler_qp_(?:size|time_ms)|ack_latency|(?:read|write)_per_namespace)$/.test(
    name,
  );
}

function figuresOf(mntr: string): ReadonlyMap<string, string> {
  const lines = mntr.split('\n').filter((line) => line.startsWith('zk_'));
  return new Map(lines.map((line) => line.slice('zk_'.length).split('\t') as [string, string]));
}

/** Removes versions, times, traffic and sizes of files. */
function comparable(text: string): string {
  const lines = text
    .replace(/^Zookeeper version: .*$/m, 'Zookeeper version')
    .replace(/^(Latency min\/avg\/max|Received|Sent): .*$/gm, '$1')
    .replace(/^(dataDirSize|dataLogSize)=\d+$/gm, '$1')
    .replace(/^(datadir_size|logdir_size): \d+$/gm, '$1')
    .replace(/^ \/127\.0\.0\.1:\d+\[\d\]/gm, ' client')
    .replace(/\b(recved|sent|lop|est|lcxid|lzxid|lresp|llat|minlat|avglat|maxlat)=\w+/g, '$1')
    .replace(/0x([134])[0-9a-f]{14,15}/g, 'session of $1')
    .split('\n');
  // The content of the expiry buckets depends on the time.
  const end = lines.findIndex((line) => line.startsWith('Connections dump'));
  // Connections have no particular order, and those of earlier four-letter words may still be open.
  if (lines.some((line) => line.startsWith(' client')))
    return [...new Set(lines)].sort().join('\n');
  if (end < 0) return lines.join('\n');
  const dumped = lines.slice(0, end).filter((line) => !/^\d+ expire at /.test(line));
  // Sessions and owners of ephemerals have no particular order.
  return dumped
    .map((line) => line.replace(/Sets \(\d+\)/, 'Sets'))
    .sort()
    .join('\n');
}
