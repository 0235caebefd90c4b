import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { MemberContent } from '../pod/read-members.ts';
import { type Namespace, PATIENCE_SECONDS } from './namespace.ts';
import { NAME } from './release.ts';
import { CLIENT_SECRET } from './tls.ts';

const POD = 'writer';
const PROGRAMS = path.resolve(import.meta.dirname, '../pod');

export type Ack = { readonly record: number; readonly epochMs: number };

/** A client in a pod, which writes numbered records through the Service, in one session. */
export class Writer {
  readonly #namespace: Namespace;
  readonly #tag: string;
  #startCount = 0;

  constructor(namespace: Namespace, tag: string) {
    this.#namespace = namespace;
    this.#tag = tag;
  }

  /** Each start has its own range of numbers. By default, it begins on any server. */
  async start(serverId?: number): Promise<void> {
    const files = readdirSync(PROGRAMS).filter((name) => name.endsWith('.js'));
    const data = Object.fromEntries(
      files.map((name) => [name, readFileSync(`${PROGRAMS}/${name}`, 'utf8')]),
    );
    const object = { apiVersion: 'v1', metadata: { name: POD } };
    const spec = podSpec(this.#tag, [this.#startCount++ * 1_000_000, serverId ?? []].flat());
    await this.#namespace.create({ ...object, kind: 'ConfigMap', data });
    await this.#namespace.create({ ...object, kind: 'Pod', spec });
    await this.#namespace.kubectl([
      'wait',
      `pod/${POD}`,
      '--for=condition=Ready',
      `--timeout=${PATIENCE_SECONDS}s`,
    ]);
  }

  async stop(): Promise<void> {
    await this.#namespace.kubectl(['delete', 'pod,configmap', POD]);
  }

  /** Waits for one more acknowledgement, and returns all since the start. */
  async acks(): Promise<readonly Ack[]> {
    const nowMs = Date.now();
    let acks: readonly Ack[] = [];
    await this.#namespace.until('a write is acknowledged', async () => {
      const log = await this.#namespace.kubectl(['logs', POD]);
      acks = [...log.matchAll(/^ack (\d+) (\d+)\n/gm)].map(([, record, epochMs]) => ({
        record: Number(record),
        epochMs: Number(epochMs),
      }));
      if (acks.some(({ epochMs }) => epochMs >= nowMs)) return true;
      const { status } = await this.#namespace.get<{ status: { phase: string } }>('pod', POD);
      if (status.phase === 'Running') return false;
      throw new Error(`the session of the writer has ended:\n${log.slice(-1000)}`);
    });
    return acks;
  }

  /** Reads from each of these servers itself. */
  async read(addresses: readonly string[]): Promise<readonly MemberContent[]> {
    return JSON.parse(await this.#run('read-members.js', addresses));
  }

  /** Resolves as soon as a server has another number of voters. */
  async untilVotersChange(address: string, count: number): Promise<void> {
    await this.#run('await-change.js', [address, `${count}`]);
  }

  #run(program: string, args: readonly string[]): Promise<string> {
    const command = ['timeout', `${PATIENCE_SECONDS}`, 'node', `/programs/${program}`, ...args];
    return this.#namespace.kubectl(['exec', POD, '--', ...command]);
  }
}

function podSpec(tag: string, args: readonly number[]): object {
  const volumes = [
    { name: 'programs', configMap: { name: POD } },
    { name: 'tls', secret: { secretName: CLIENT_SECRET, optional: true } },
  ];
  const container = {
    name: POD,
    image: `okapi:${tag}`,
    command: ['node', '/programs/write-records.js', NAME, ...args.map(String)],
    resources: { requests: { cpu: '20m' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })),
  };
  return {
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 1,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1000,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [container],
    volumes,
  };
}
