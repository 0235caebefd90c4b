/**
 * A standalone Okapi server serves the data directories of an ensemble's members, after elections
 * and a synchronization by snapshot.
 */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { inspect } from 'node:util';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { layOut, serverLines } from '../../support/ensemble-base.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { Random } from '../../support/random.ts';
import { until } from '../../support/until.ts';
import type { WireSession } from '../../support/wire-client.ts';
import { Churn } from './churn.ts';
import { fillServer } from './fill-server.ts';
import {
  differencesOf,
  readServerState,
  readSubtree,
  type ServerState,
  withSizeOf,
} from './server-state.ts';
import { resumeAll } from './sessions.ts';
import { apacheOn, okapiOn, type Site, Sites, type Station } from './stations.ts';

const MEMBER_COUNT = 3;
/** A follower receives a snapshot if it has missed more txns than this. */
const COMMIT_LOG_COUNT = 500;
const JAVA_PROPERTIES = {
  'zookeeper.commitLogCount': String(COMMIT_LOG_COUNT),
  // Disables synchronization from the files of the log.
  'zookeeper.snapshotSizeFactor': '-1',
} as const;

describe('the data directories of members of an ensemble', { skip: skipWithoutApache() }, () => {
  it('are each served unchanged', async (t) => {
    const sites = await Sites.make(t);
    const members = await Members.make(t, sites);
    await members.startAll();

    const first = await members.leader();
    const { owners } = await fillServer(first.server, {
      nodeCount: 2000,
      churnWrites: 1000,
      seed: 5,
    });
    disconnect(owners);
    const [absent = assert.fail()] = await members.followers();
    await absent.server.kill('SIGTERM');
    await churn(first, '/while-one-is-absent', COMMIT_LOG_COUNT * 3);
    // The second epoch begins without this member, so the snapshot that it receives later is of the
    // very beginning of the epoch.
    await members.stopAll();
    const others = members.sites.filter((site) => site !== absent.site);
    await Promise.all(others.map((site) => members.startOne(site)));
    const back = await members.startOne(absent.site);
    assert.match(back.server.log(), /Getting a snapshot from leader/);
    const files = await readdir(path.join(absent.site.dataDir, 'version-2'));
    assert.ok(files.includes('snapshot.200000000'), files.join());

    // The third epoch begins after a leader that was stopped during writes.
    const leader = await members.leader();
    const writing = await Churn.begin(leader.server, '/cut-off', new Random(6));
    await writing.run(600);
    const cut = writing.run(Number.POSITIVE_INFINITY);
    await leader.server.kill('SIGKILL');
    assert.equal(await cut, 'server gone');
    await churn(await members.leader(), '/goes-on', 600);
    await members.startOne(leader.site);

    const was = await readServerState((await members.leader()).server);
    const identities = owners.map(({ identity }) => identity);
    // Each member writes this node itself when it starts.
    const configs = await members.read(CONFIG_PATH);
    await members.stopAll();
    for (const [index, site] of members.sites.entries()) {
      const epochs = await epochFiles(site);
      // A member can stop before it has logged the end of the sessions that have just read.
      const apache = await apacheOn(t, await sites.copy(site, `alone-${index}`));
      const { sessions, numbers } = await readServerState(apache.server);
      await apache.server.stop();
      assert.deepEqual(
        was.sessions.filter((id) => !sessions.includes(id)),
        [],
      );
      const okapi = await okapiOn(t, site);
      const taken = await readServerState(okapi.server);
      const nodes = new Map([...was.nodes, ...(configs.get(site) ?? [])]);
      const expected = { ...was, nodes, sessions };
      // If Apache's server counts a digest mismatch too, the cause is in the files.
      const who = `server ${index + 1}; Apache on its files: ${inspect(numbers)}\n${okapi.server.log()}`;
      assert.deepEqual(differencesOf(withSizeOf(expected, taken.numbers), taken), [], who);
      disconnect(await resumeAll(okapi.server, identities, taken));
      await churn(okapi, '/later', 500);
      const changed = await readServerState(okapi.server);
      await okapi.server.kill('SIGKILL');
      const again = await okapiOn(t, site);
      const recovered = await readServerState(again.server);
      assert.deepEqual(differencesOf(withSizeOf(changed, recovered.numbers), recovered), [], who);
      await again.server.stop();
      assert.deepEqual(await epochFiles(site), epochs);
    }
  });
});

/** Three servers that are started and stopped separately. */
class Members {
  readonly sites: readonly Site[];
  readonly #t: TestContext;
  readonly #servers: Readonly<Record<string, string>>;
  readonly #running: Map<Site, Station> = new Map();

  private constructor(t: TestContext, sites: readonly Site[], servers: Record<string, string>) {
    this.#t = t;
    this.sites = sites;
    this.#servers = servers;
  }

  static async make(t: TestContext, sites: Sites): Promise<Members> {
    const made: Site[] = [];
    const servers: Record<string, string> = {};
    for (let id = 1; id <= MEMBER_COUNT; id++) {
      const site = sites.fresh(`member-${id}`, { logsApart: id === 2 });
      Object.assign(servers, serverLines([await layOut(id, site.dataDir)]));
      made.push(site);
    }
    return new Members(t, made, servers);
  }

  async startAll(): Promise<void> {
    await Promise.all(this.sites.map((site) => this.startOne(site)));
  }

  /** Resolves when the server serves, which requires a synchronization with the leader. */
  async startOne(site: Site): Promise<Station> {
    const member = await apacheOn(this.#t, site, {
      javaProperties: JAVA_PROPERTIES,
      config: { initLimit: '10', syncLimit: '5', ...this.#servers },
      snapCount: 500,
    });
    this.#running.set(site, member);
    return member;
  }

  /** Returns a node and all its descendants, as each server shows them. */
  async read(top: string): Promise<ReadonlyMap<Site, ServerState['nodes']>> {
    const found = new Map<Site, ServerState['nodes']>();
    for (const { site, server } of this.#running.values()) {
      found.set(site, await readSubtree(server, top));
    }
    return found;
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.#running.values()].map(({ server }) => server.kill('SIGTERM')));
    this.#running.clear();
  }

  /** Resolves with the leader when there is one. */
  async leader(): Promise<Station> {
    let leaders: readonly Station[] = [];
    await until(
      async () => {
        leaders = await this.#inMode('leader');
        return leaders.length > 0;
      },
      () => 'nobody leads',
    );
    return leaders[0]!;
  }

  followers(): Promise<readonly Station[]> {
    return this.#inMode('follower');
  }

  async #inMode(mode: string): Promise<readonly Station[]> {
    const found: Station[] = [];
    for (const station of this.#running.values()) {
      const answer = await fourLetterWord(station.server.port, 'srvr').catch(() => '');
      if (answer.includes(`Mode: ${mode}\n`)) found.push(station);
    }
    return found;
  }
}

async function churn({ server }: Station, folder: string, count: number): Promise<void> {
  const writing = await Churn.begin(server, folder, new Random(count));
  assert.equal(await writing.run(count), 'done');
  writing.session.disconnect();
}

function disconnect(sessions: readonly WireSession[]): void {
  for (const session of sessions) session.disconnect();
}

async function epochFiles({ dataDir }: Site): Promise<readonly string[]> {
  const names = ['acceptedEpoch', 'currentEpoch'];
  return Promise.all(names.map((name) => readFile(path.join(dataDir, 'version-2', name), 'utf8')));
}
