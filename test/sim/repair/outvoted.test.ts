/**
 * Members whose tree differs from that of the others. `EnsembleCheckers` would fail at the first
 * differing digest, so these scenarios have a checker of their own, OutvotedAreSilent: a member
 * that a quorum has outvoted neither serves its tree nor helps to establish a leader.
 */
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { measureReplacedFolders } from '../../../storage/retention/replaced-folders.ts';
import { Random } from '../../support/random.ts';
import { logged, setData } from '../../unit/storage/tree-txns.ts';
import { Violation } from '../checkers/violation.ts';
import { wrap } from '../checkers/wrap.ts';
import { UNOBSERVED, Writer } from '../declared/writer.ts';
import { Ensemble, QUIET_ENSEMBLE } from '../ensemble/ensemble.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { World } from '../ensemble/world.ts';
import { type Layout, USUAL_LAYOUT, withLayout } from './repair-profile.ts';

const SPOILT = '/record-0';
const MARK = '/data/version-2/outvoted';

type SceneOptions = {
  readonly layout?: Partial<Layout>;
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  readonly sabotage?: (peer: QuorumPeer) => void;
};

class Scene {
  readonly world = new World(new Random(1));
  readonly ensemble: Ensemble;
  /** The members that have been outvoted, in that order. */
  readonly verdicts: SimMember[] = [];
  readonly #writer: Writer;
  readonly #unrepaired = new Set<SimMember>();

  private constructor({ layout, settings, sabotage }: SceneOptions) {
    const { world } = this;
    const options = withLayout(
      { ...QUIET_ENSEMBLE, settings: { ...QUIET_ENSEMBLE.settings, ...settings } },
      { ...USUAL_LAYOUT, ...layout },
    );
    this.ensemble = new Ensemble(options, world, {
      onRecovered: (member, peer) => {
        this.#watch(member, peer);
        sabotage?.(peer);
      },
      onTurn: () => {},
      onEnded: () => {},
    });
    const { members, network } = this.ensemble;
    for (const member of members) member.readDeclaredSize = async () => options.voterCount;
    const servers = () => members.filter((it) => !it.isWitness).map(({ name }) => name);
    const parts = { world, network, observer: UNOBSERVED, servers };
    this.#writer = new Writer({ ...parts, address: '10.0.1.1', prefix: '/record-' });
  }

  static async start(options: SceneOptions = {}): Promise<Scene> {
    const scene = new Scene(options);
    scene.ensemble.start();
    scene.#writer.start();
    await scene.converge();
    return scene;
  }

  inMode(mode: string): SimMember[] {
    return this.ensemble.members.filter((it) => it.peer?.mode === mode);
  }

  /** Changes a znode of a member without a transaction, as a bug or bad memory would. */
  spoil(member: SimMember, data: string = 'wrong'): void {
    member.peer!.replica.database.tree.apply(logged(1, setData(SPOILT, Buffer.from(data))));
  }

  /** Returns the members with a spoilt tree. */
  get spoilt(): SimMember[] {
    return this.ensemble.members.filter((it) => !it.isWitness && isSpoilt(it.peer!));
  }

  async until(isSo: () => boolean): Promise<void> {
    ok(await this.world.runUntil(isSo, 60_000), this.world.narrative.lines.join('\n'));
  }

  /** Waits until all members serve, and have each acknowledged write. */
  async converge(): Promise<void> {
    const { records } = this.#writer;
    const count = records.length + 2;
    const hasAll = ({ peer, isWitness }: SimMember): boolean =>
      peer?.mode != null &&
      (isWitness || records.every((path) => peer.replica.database.tree.find(path) >= 0));
    await this.until(() => records.length > count && this.ensemble.members.every(hasAll));
  }

  /** Spoils a member, and waits until it knows. */
  async outvote(member: SimMember): Promise<void> {
    const count = this.verdicts.length;
    this.spoil(member);
    await this.until(() => this.verdicts.length > count);
  }

  #watch(member: SimMember, peer: QuorumPeer): void {
    wrap(peer.member!.repair, 'onOutvoted', (_args, original) => {
      this.verdicts.push(member);
      this.#unrepaired.add(member);
      return original();
    });
    wrap(peer.member!, 'serve', ([{ mode }], original) => {
      const voters = this.ensemble.members.filter(
        (it) => it.peer?.member?.learnerType === 'participant',
      );
      const intact = voters.filter((it) => !this.#unrepaired.has(it));
      const quorum = (peer.member!.membership.committed.voters.size >> 1) + 1;
      if (mode === 'leader' && intact.length < quorum) this.#fail(`${member.name} leads with it`);
      if (this.#unrepaired.delete(member) && isSpoilt(peer)) this.#fail(`${member.name} serves`);
      return original();
    });
  }

  #fail(what: string): void {
    this.world.fail(new Violation('OutvotedAreSilent', `a member was outvoted, and ${what}`));
  }
}

function isSpoilt({ replica }: QuorumPeer): boolean {
  const { tree } = replica.database;
  const node = tree.find(SPOILT);
  return node >= 0 && tree.data(node)?.length !== 0;
}

const REPAIRED: readonly (readonly [mode: string, Partial<Layout>])[] = [
  ['follower', {}],
  ['leader', {}],
  ['leader', { voterCount: 5, hasLogDir: true }],
  ['follower', { kind: 'declared' }],
  ['leader', { kind: 'declared' }],
  ['observer', { kind: 'with an observer' }],
  ['leader', { kind: 'with a witness', voterCount: 5 }],
];

for (const [mode, layout] of REPAIRED) {
  test(`an outvoted ${mode} repairs itself, and keeps its files: ${JSON.stringify(layout)}`, async () => {
    const scene = await Scene.start({ layout });
    const [odd] = scene.inMode(mode) as [SimMember];
    await scene.outvote(odd);
    equal(odd.peer!.mode, null);
    await scene.converge();
    await scene.world.run(30_000);
    deepEqual([scene.verdicts.map(({ sid }) => sid), scene.spoilt.length], [[odd.sid], 0]);
    equal(odd.peer!.member!.repair.recent.length, 1);
    const folders = await measureReplacedFolders(dataDirectories(odd.config), odd.disk);
    deepEqual(
      folders.map(({ isRedundant }) => isRedundant),
      [false],
    );
    equal(odd.disk.contentOf(MARK), undefined);
    ok(!scene.world.narrative.lines.join().includes('nothing is replaced'));
    for (const member of scene.ensemble.members) member.stop('crash');
    scene.ensemble.start();
    await scene.converge();
  });
}

test('two of five with the same wrong tree, one of them the leader, repair themselves', async () => {
  const scene = await Scene.start({ layout: { voterCount: 5 } });
  for (const mode of ['leader', 'follower']) scene.spoil(scene.inMode(mode)[0]!);
  await scene.until(() => scene.verdicts.length === 2);
  await scene.converge();
  deepEqual(scene.spoilt.length, 0);
});

const UNDECIDED: readonly (readonly [what: string, Partial<Layout>, (scene: Scene) => void])[] = [
  ['the third voter is a witness', { kind: 'with a witness' }, () => {}],
  ['the third voter is down', {}, (scene) => scene.inMode('follower')[1]!.stop('kill')],
  ['all three differ', {}, (scene) => scene.spoil(scene.inMode('follower')[1]!, 'other')],
];

for (const [what, layout, prepare] of UNDECIDED) {
  test(`a member with another digest alerts and replaces nothing if ${what}`, async () => {
    const scene = await Scene.start({ layout });
    const [odd] = scene.inMode('follower') as [SimMember];
    prepare(scene);
    scene.spoil(odd);
    await scene.until(() =>
      scene.world.narrative.lines.some((it) => /nothing is replaced/.test(it)),
    );
    await scene.world.run(30_000);
    deepEqual([scene.verdicts.length, odd.peer!.mode], [0, 'follower']);
    ok(odd.peer!.metrics.digest_mismatches_count.value > 0);
  });
}

test('a member is outvoted once the third voter has returned', async () => {
  const scene = await Scene.start();
  const [odd, absent] = scene.inMode('follower') as [SimMember, SimMember];
  absent.stop('kill');
  scene.spoil(odd);
  await scene.world.run(5000);
  absent.start();
  await scene.until(() => scene.verdicts.includes(odd));
  await scene.converge();
});

/** Outvotes a follower, and takes the leader away before it can repair the follower. */
async function withoutLeader(options: SceneOptions = {}): Promise<[Scene, SimMember]> {
  const scene = await Scene.start(options);
  const [[odd], [leader]] = [scene.inMode('follower'), scene.inMode('leader')];
  await scene.outvote(odd!);
  leader!.stop('kill');
  await scene.world.run(20_000);
  return [scene, odd!];
}

/** Restarts a member whose checkpoint has a wrong tree, while no other one can outvote it. */
async function withWrongFiles(): Promise<[Scene, SimMember]> {
  const scene = await Scene.start();
  const [odd, absent] = scene.inMode('follower') as [SimMember, SimMember];
  absent.stop('kill');
  scene.spoil(odd);
  await scene.world.run(1000);
  odd.shutDown();
  await scene.until(() => !odd.isUp);
  odd.start();
  await scene.until(() => odd.peer?.mode != null);
  ok(isSpoilt(odd.peer!));
  absent.start();
  await scene.until(() => odd.disk.contentOf(MARK) !== undefined);
  return [scene, odd];
}

test('an outvoted member waits for a quorum of the others, also after a restart', async () => {
  const [scene, odd] = await withoutLeader();
  match(odd.peer!.member!.joining.waitsFor!, /digest of the tree .* differs from that of server/);
  odd.stop('crash');
  odd.start();
  await scene.world.run(20_000);
  equal(scene.inMode('leader').length, 0);
  scene.ensemble.start();
  await scene.converge();
});

test('the repair of an outvoted member survives a stop at each disk operation', async () => {
  let stepCount = 0;
  for (let isWithin = true; isWithin; stepCount += 3) {
    const [scene, odd] = await withWrongFiles();
    const last = odd.disk.steps + stepCount;
    await scene.until(() => odd.disk.steps >= last);
    isWithin = odd.peer!.mode === null;
    odd.stop('kill');
    odd.start();
    await scene.converge();
    equal(scene.spoilt.length, 0);
  }
  ok(stepCount > 10, `only ${stepCount} operations`);
});

test('the fourth repair within a day stops a member', async () => {
  const scene = await Scene.start();
  const [odd] = scene.inMode('follower') as [SimMember];
  const repair = async (): Promise<void> => {
    await scene.outvote(odd);
    await scene.converge();
  };
  for (let count = 0; count < 3; count++) await repair();
  await rejects(repair(), ({ cause }: Error) => /after 3 repairs/.test(`${cause}`));
});

test('with selfRepair=false, an outvoted member stops', async () => {
  const scene = await Scene.start({ settings: { selfRepair: false } });
  const stopped = scene.outvote(scene.inMode('follower')[0]!).then(() => scene.converge());
  await rejects(stopped, ({ cause }: Error) => /outvoted: the data differs/.test(`${cause}`));
});

test('OutvotedAreSilent fails if an outvoted member keeps its vote', async () => {
  const sabotage = ({ member, replica }: QuorumPeer): void => {
    Object.defineProperty(member!.repair, 'damage', { value: null });
    wrap(replica, 'discard', () => {});
  };
  await rejects(withoutLeader({ sabotage }), { property: 'OutvotedAreSilent' });
});

test('OutvotedAreSilent fails if a member forgets at a restart that it was outvoted', async () => {
  const [scene, odd] = await withWrongFiles();
  odd.stop('kill');
  await odd.disk.run(odd.disk.remove(MARK));
  odd.start();
  await rejects(scene.converge(), { property: 'OutvotedAreSilent' });
});
