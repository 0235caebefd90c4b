import assert from 'node:assert/strict';
import { runProgram } from '../host/run-program.ts';
import { type Namespace, PATIENCE_SECONDS } from './namespace.ts';

/** The name of the release, and so of its Service and StatefulSet. */
export const NAME = 'zk';

/** The folder of a chart, and the tag of the image that belongs to it. */
export type Version = {
  readonly chart: string;
  readonly tag: string;
};

export type Pod = {
  readonly metadata: { name: string; uid: string; deletionTimestamp?: string };
  readonly spec: { containers: { image: string }[] };
  readonly status: {
    phase: string;
    podIP: string;
    containerStatuses?: { ready: boolean; restartCount: number; containerID?: string }[];
  };
};

export type ReleaseOptions = {
  /** They apply to each install and upgrade. */
  readonly settings: readonly string[];
  /** Whether Helm only renders the manifests, without a view of the cluster, for kubectl. */
  readonly isRendered: boolean;
};

/** A release of the chart. Settings are arguments of `--set`. */
export class Release {
  /** The uid of the pod, for each call of `kill`. */
  readonly killed: string[] = [];
  readonly #namespace: Namespace;
  readonly #options: ReleaseOptions;
  /** Settings since the install, which Helm does not keep for rendered manifests. */
  #applied: readonly string[] = [];

  constructor(namespace: Namespace, options: ReleaseOptions) {
    this.#namespace = namespace;
    this.#options = options;
  }

  async install(version: Version, ...settings: readonly string[]): Promise<void> {
    if (this.#options.isRendered) return this.#apply(version, settings);
    await this.#namespace.helm(['install', '--wait', ...this.#arguments(version, settings)]);
  }

  async upgrade(version: Version, ...settings: readonly string[]): Promise<void> {
    if (this.#options.isRendered) return this.#apply(version, [...this.#applied, ...settings]);
    const upgrade = ['upgrade', '--reuse-values', '--wait'];
    await this.#namespace.helm([...upgrade, ...this.#arguments(version, settings)]);
  }

  /** Does not wait for the pods. */
  async beginUpgrade(version: Version, ...settings: readonly string[]): Promise<void> {
    await this.#namespace.helm([
      'upgrade',
      '--reuse-values',
      ...this.#arguments(version, settings),
    ]);
  }

  async scale(size: number): Promise<void> {
    await this.#namespace.kubectl(['scale', `statefulset/${NAME}`, `--replicas=${size}`]);
  }

  pod(name: string): Promise<Pod> {
    return this.#namespace.get('pod', name);
  }

  async members(): Promise<readonly Pod[]> {
    const selector = '--selector=statefulset.kubernetes.io/pod-name';
    return (await this.#namespace.get<{ items: Pod[] }>('pods', selector)).items;
  }

  /** Waits until the rollout has ended, and exactly the wanted members exist and are ready. */
  async untilReady(): Promise<void> {
    const set = `statefulset/${NAME}`;
    await this.#namespace.kubectl(['rollout', 'status', set, `--timeout=${PATIENCE_SECONDS}s`]);
    const { spec } = await this.#namespace.get<{ spec: { replicas: number } }>(set);
    await this.#namespace.until('all members are ready', async () => {
      const members = await this.members();
      return members.length === spec.replicas && members.every(isReady);
    });
  }

  /** Returns the names of the pods by their roles. Rejects unless there is exactly one leader. */
  async roles(): Promise<{ readonly leader: string; readonly followers: readonly string[] }> {
    const leaders: string[] = [];
    const followers: string[] = [];
    for (const { metadata } of await this.members()) {
      const status = await this.exec(metadata.name, ['zkServer.sh', 'status']);
      assert.match(status, /Mode: (leader|follower)/);
      (status.includes('Mode: leader') ? leaders : followers).push(metadata.name);
    }
    assert.equal(leaders.length, 1, `the leaders are [${leaders}]`);
    return { leader: leaders[0]!, followers };
  }

  /** Sends SIGKILL to the container of a member, and waits until it is replaced or removed. */
  async kill(pod: Pod): Promise<void> {
    const containerOf = ({ status }: Pod): string | undefined =>
      status.containerStatuses?.[0]?.containerID?.replace('containerd://', '');
    const ctr = ['ctr', '-a', `${this.#namespace.cluster}/containerd.sock`, '-n', 'k8s.io'];
    await runProgram([...ctr, 'tasks', 'kill', '--signal=SIGKILL', containerOf(pod)!]);
    this.killed.push(pod.metadata.uid);
    await this.#namespace.until(
      `the container of ${pod.metadata.name} is gone`,
      async () => !(await this.members()).map(containerOf).includes(containerOf(pod)),
    );
  }

  exec(pod: string, command: readonly string[]): Promise<string> {
    return this.#namespace.kubectl(['exec', pod, '--', ...command]);
  }

  /** Returns name and uid of objects. An object that was created again has another uid. */
  identities(kinds: string): Promise<string> {
    const columns = 'KIND:.kind,NAME:.metadata.name,UID:.metadata.uid';
    return this.#namespace.kubectl(['get', kinds, `--output=custom-columns=${columns}`]);
  }

  /** Waits by itself: Helm's `--wait` can fail at once because an object is still terminating. */
  async uninstall(): Promise<void> {
    const namespace = this.#namespace;
    await namespace.helm(['uninstall', NAME]);
    await namespace.until('the members are gone', async () => (await this.members()).length === 0);
  }

  async #apply(version: Version, settings: readonly string[]): Promise<void> {
    this.#applied = settings;
    const render = ['template', '--no-hooks', ...this.#arguments(version, settings)];
    await this.#namespace.kubectl(['apply', '-f', '-'], await this.#namespace.helm(render));
  }

  #arguments({ chart, tag }: Version, settings: readonly string[]): readonly string[] {
    const all = [...this.#options.settings, ...settings].map((it) => `--set=${it}`);
    return [NAME, chart, `--set-string=image.tag=${tag}`, ...all];
  }
}

function isReady({ metadata, status }: Pod): boolean {
  return metadata.deletionTimestamp === undefined && status.containerStatuses?.[0]?.ready === true;
}
