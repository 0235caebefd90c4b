import assert from 'node:assert/strict';
import type { Namespace } from './namespace.ts';
import { NAME, Release, type ReleaseOptions, type Version } from './release.ts';
import { type Ack, Writer } from './writer.ts';

/** Writes must not pause for so long. */
const PAUSE_LIMITS_MS = {
  /** Members stop in order, and a quorum remains. */
  orderly: 2000,
  /** syncLimit. The Service sends clients to the dead member until Kubernetes notices. */
  crash: 10_000,
  /** The only member restarts. */
  quorumLoss: 60_000,
};

export type StageOptions = {
  readonly current: Version;
  /** Builds and loads the image of another release. */
  readonly loadRelease: (commit: string) => Promise<Version>;
  readonly print: (line: string) => void;
};

export type StepOptions = {
  /** Number of members after the step. Default 3. */
  readonly size?: number;
  /** So many pods, from the first, must be the same as before the step. Default 0. */
  readonly keptPods?: number;
  /** Decides the limit of the pause. Default `orderly`. */
  readonly kind?: keyof typeof PAUSE_LIMITS_MS;
};

/** What a scenario works with, and the checks after each of its steps. */
export class Stage {
  readonly namespace: Namespace;
  readonly release: Release;
  readonly writer: Writer;
  readonly current: Version;
  readonly loadRelease: StageOptions['loadRelease'];
  /** Steps with too long a pause. They fail the scenario, but it continues. */
  readonly slowSteps: string[] = [];
  /** Records of an earlier writer that a restore must bring back, and that it must not. */
  restored: { readonly present: readonly Ack[]; readonly absent: readonly Ack[] } = {
    present: [],
    absent: [],
  };
  readonly #print: (line: string) => void;
  /** Time of the last record of the previous step. No pause falls between two steps. */
  #measuredUntilMs = 0;

  constructor(namespace: Namespace, release: ReleaseOptions, options: StageOptions) {
    this.namespace = namespace;
    this.release = new Release(namespace, release);
    this.writer = new Writer(namespace, options.current.tag);
    this.current = options.current;
    this.loadRelease = options.loadRelease;
    this.#print = options.print;
  }

  /** The first step of a scenario. */
  install(
    version: Version = this.current,
    { settings = [], ...options }: StepOptions & { readonly settings?: readonly string[] } = {},
  ): Promise<void> {
    const size = options.size === undefined ? [] : [`replicaCount=${options.size}`];
    const act = async (): Promise<void> => {
      await this.release.install(version, ...size, ...settings);
      await this.release.untilReady();
      await this.writer.start();
    };
    return this.step(`install ${options.size ?? 3} of okapi:${version.tag}`, act, options);
  }

  /** A step that no session survives. All records must, and a new writer continues afterwards. */
  outage(title: string, act: () => Promise<unknown>, options: StepOptions = {}): Promise<void> {
    const withoutWriter = async (): Promise<void> => {
      await this.#stopWriter();
      await act();
      await this.release.untilReady();
      await this.writer.start();
    };
    return this.step(title, withoutWriter, options);
  }

  /** Starts the writer anew on the last member, which the next scale-down removes. */
  async writeToLastMember(): Promise<void> {
    await this.#stopWriter();
    await this.writer.start((await this.release.members()).length);
    await this.writer.acks();
  }

  /** Does something, waits for the members, checks them, and prints a line. */
  async step(title: string, act: () => Promise<unknown>, options: StepOptions = {}): Promise<void> {
    const startMs = performance.now();
    const keptPods = async (): Promise<readonly string[]> =>
      (await this.release.members()).slice(0, options.keptPods ?? 0).map((it) => it.metadata.uid);
    try {
      const before = await keptPods();
      await act();
      await this.release.untilReady();
      assert.deepEqual(await keptPods(), before, 'a pod that stays was replaced');
      const acks = await this.writer.acks();
      const seconds = ((performance.now() - startMs) / 1000).toFixed(0);
      await this.#checkMembers(acks, options);
      const pause = longestPause(acks.filter(({ epochMs }) => epochMs >= this.#measuredUntilMs));
      this.#measuredUntilMs = acks.at(-1)!.epochMs;
      const figures = `${seconds.padStart(4)} s ${`${acks.length}`.padStart(6)} records`;
      const limitMs = PAUSE_LIMITS_MS[options.kind ?? 'orderly'];
      this.#print(`  ${title.padEnd(44)}${figures}, longest pause ${pause.ms} of ${limitMs} ms`);
      if (pause.ms >= limitMs) {
        const from = new Date(pause.fromMs).toISOString();
        this.slowSteps.push(`${title}: no write for ${pause.ms} ms after ${from}`);
      }
    } catch (cause) {
      throw new Error(`${title}: ${(cause as Error).message}`, { cause });
    }
  }

  async #stopWriter(): Promise<void> {
    const present = [...this.restored.present, ...(await this.writer.acks())];
    this.restored = { ...this.restored, present };
    await this.writer.stop();
  }

  async #checkMembers(acks: readonly Ack[], options: StepOptions): Promise<void> {
    const { size = 3 } = options;
    const wanted = Array.from({ length: size }, (_, at) => `${NAME}-${at}`);
    const members = await this.release.members();
    assert.equal(members.length, size, `there are ${members.length} members, not ${size}`);
    const contents = await this.writer.read(members.map(({ status }) => status.podIP));
    for (const [at, { metadata, status }] of members.entries()) {
      const { name } = metadata;
      const { records, voters } = contents[at]!;
      const has = new Set(records);
      const lost = [...this.restored.present, ...acks].filter(({ record }) => !has.has(record));
      assert(
        lost.length === 0,
        `${name} lacks ${lost.length} acknowledged records, from ${lost[0]?.record}`,
      );
      assert(
        !this.restored.absent.some(({ record }) => has.has(record)),
        `${name} has records that are newer than the backup`,
      );
      assert.deepEqual(voters, wanted, `${name} knows the voters [${voters}]`);
      const killCount = this.release.killed.filter((uid) => uid === metadata.uid).length;
      assert(status.containerStatuses?.[0]?.restartCount === killCount, `${name} has crashed`);
    }
    await this.release.roles();
  }
}

function longestPause(acks: readonly Ack[]): { ms: number; fromMs: number } {
  let longest = { ms: 0, fromMs: 0 };
  for (const [at, { epochMs }] of acks.entries()) {
    const fromMs = acks[at - 1]?.epochMs ?? epochMs;
    if (epochMs - fromMs > longest.ms) longest = { ms: epochMs - fromMs, fromMs };
  }
  return longest;
}
