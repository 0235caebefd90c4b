/**
 * Starts with a change of the members that is only in `zoo.cfg.dynamic.next`, as Apache's server
 * leaves it. The scenarios are those of its ReconfigRecoveryTest.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { create, onPath } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';
import { line, SETTINGS, serve } from './reconfig-script.ts';

const BEFORE = '100000000';
const AFTER = '200000000';
const TWO = [line(1), line(2)];
const FIVE = [1, 2, 3, 4, 5].map((sid) => line(sid));

/** The files of the servers of one scenario. */
class Servers {
  readonly script: EnsembleScript;

  constructor(seed: number) {
    this.script = EnsembleScript.make({ voterCount: 5, settings: SETTINGS, hasFiles: true }, seed);
  }

  /** Gives servers a dynamic file; one without a version is that of a server that joins. */
  configure(sids: readonly number[], lines: readonly string[], version?: string): void {
    const file = version === undefined ? '/zoo.cfg.dynamic' : `/zoo.cfg.dynamic.${version}`;
    this.#put(sids, '/zoo.cfg', this.script.ensemble.configOf([`dynamicConfigFile=${file}`]));
    this.#put(sids, file, lines.join('\n'));
  }

  propose(sids: readonly number[], lines: readonly string[]): void {
    this.#put(sids, '/zoo.cfg.dynamic.next', `${lines.join('\n')}\n\nversion=${AFTER}`);
  }

  start(sids: readonly number[]): void {
    for (const sid of sids) this.script.ensemble.member(sid).start();
  }

  /** Lets servers serve and stop, so that they have data, and members that are stored with it. */
  async runOnce(sids: readonly number[]): Promise<void> {
    this.start(sids);
    await serve(this.script, sids);
    await this.write(sids, '/before');
    const members = sids.map((sid) => this.script.ensemble.member(sid));
    for (const member of members) member.shutDown();
    await this.script.until(() => members.every(({ isUp }) => !isUp));
  }

  /** Creates a znode through the first server, and reads it on all. */
  async write(sids: readonly number[], path: string): Promise<void> {
    for (const sid of sids) {
      const client = await this.script.session(sid);
      if (sid === sids[0]) assert.equal(await client.errorOf(create(path)), 0);
      assert.equal(await client.errorOf(onPath(OpCode.getACL, path)), 0);
    }
  }

  /** Waits until servers have the new members in their files and in their tree, and serve. */
  async expectChange(sids: readonly number[], lines: readonly string[]): Promise<void> {
    const { script } = this;
    const fileOf = (sid: number, name: string): Buffer | undefined =>
      script.ensemble.member(sid).disk.contentOf(`/zoo.cfg.dynamic.${name}`);
    await script.until(() => sids.every((sid) => fileOf(sid, AFTER) && !fileOf(sid, 'next')));
    await script.run(1000);
    await serve(script, sids);
    await this.write(sids, '/after');
    const expected = [...lines, `version=${AFTER}`].join('\n').replaceAll(';', ';0.0.0.0:');
    for (const sid of sids) {
      const { tree } = script.ensemble.member(sid).peer!.replica.database;
      assert.equal(String(tree.data(tree.find('/zookeeper/config'))), expected, `server ${sid}`);
    }
  }

  #put(sids: readonly number[], path: string, text: string): void {
    for (const sid of sids) this.script.ensemble.member(sid).disk.putFile(path, Buffer.from(text));
  }
}

/** Defines a test that runs with several orders of events. */
function scenario(title: string, run: (servers: Servers) => Promise<void>): void {
  test(title, async () => {
    for (const seed of [1, 2, 3]) await run(new Servers(seed));
  });
}

for (const hasRun of [false, true]) {
  const which = hasRun ? 'members that have run' : 'members without data';

  /** Starts the old members with the proposed change. */
  const interrupt = async (
    servers: Servers,
    { before, after }: { readonly before: readonly string[]; readonly after: readonly string[] },
  ): Promise<void> => {
    const sids = before.map((_, index) => index + 1);
    servers.configure(sids, before, BEFORE);
    if (hasRun) await servers.runOnce(sids);
    servers.propose(sids, after);
    servers.start(sids);
  };

  // testNextConfigCompletion
  scenario(`${which} complete a change without the server that it adds`, async (servers) => {
    const after = [...TWO, line(3)];
    await interrupt(servers, { before: TWO, after });
    await serve(servers.script, [1, 2]);
    servers.configure([3], [line(servers.script.inMode('leader')), line(3)]);
    servers.start([3]);
    await servers.expectChange([1, 2, 3], after);
  });

  // testCurrentServersAreObserversInNextConfig
  scenario(
    `${which} complete a change that makes them observers on other ports`,
    async (servers) => {
      const after = [line(1, 'observer', 2988), line(2, 'observer', 2988), ...FIVE.slice(2)];
      await interrupt(servers, { before: TWO, after });
      for (const sid of [3, 4, 5]) servers.configure([sid], [...TWO, line(sid)]);
      servers.start([3, 4, 5]);
      await servers.expectChange([1, 2, 3, 4, 5], after);
    },
  );

  // testCurrentObserverIsParticipantInNewConfig
  scenario(`${which} complete a change that needs the vote of their observer`, async (servers) => {
    const before = [...TWO, line(3, 'observer')];
    const after = [line(3), line(4)];
    await interrupt(servers, { before, after });
    servers.configure([4], [...before, line(4)]);
    servers.start([4]);
    await servers.expectChange([3, 4, 1, 2], after);
  });

  // testNextConfigUnreachable
  scenario(`${which} do not serve without a quorum of the proposed members`, async (servers) => {
    await interrupt(servers, { before: TWO, after: FIVE });
    for (let ms = 0; ms < 20_000; ms += 100) {
      await servers.script.run(100);
      assert.deepEqual([servers.script.modeOf(1), servers.script.modeOf(2)], [null, null]);
    }
  });
}

// testNextConfigAlreadyActive
scenario('old members join a change that is in force, without a new epoch', async (servers) => {
  const { script } = servers;
  servers.configure([3, 4, 5], FIVE, AFTER);
  servers.start([3, 4, 5]);
  await serve(script, [3, 4, 5]);
  await servers.write([3, 4], '/before');
  const epochOf = (sid: number): string =>
    String(script.ensemble.member(sid).disk.contentOf('/data/version-2/acceptedEpoch'));
  const epoch = epochOf(3);
  servers.configure([1, 2], TWO, BEFORE);
  servers.propose([1, 2], FIVE);
  servers.start([1, 2]);
  await servers.expectChange([1, 2, 3, 4, 5], FIVE);
  assert.deepEqual([1, 2, 3].map(epochOf), [epoch, epoch, epoch]);
});

// testObserverConvertedToParticipantDuringFLE
scenario('an observer learns in an election that it has a vote', async (servers) => {
  const after = [line(3), line(4)];
  servers.configure([3], [...TWO, line(3, 'observer')], BEFORE);
  servers.configure([4], after, AFTER);
  servers.start([3, 4]);
  await servers.expectChange([3, 4], after);
});
