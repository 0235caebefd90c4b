import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { hasCeph, startCeph } from './ceph.ts';
import { ChildHandle } from './child-handle.ts';
import { freePort } from './free-port.ts';
import { skipUnless } from './program.ts';
import { ACCESS_KEY, SECRET_KEY, s3Settings, useS3Settings } from './s3-settings.ts';
import { makeFolder } from './temp-dir.ts';
import { until } from './until.ts';

/** rclone ignores the conditions of writes silently. The others obey them. */
export type StoreName = 'SeaweedFS' | 'MinIO' | 'Ceph' | 'rclone';

/** The stores that can hold a backup. */
export const USABLE_STORES: readonly StoreName[] = ['SeaweedFS', 'MinIO', 'Ceph'];

type Launcher = {
  isInstalled(): boolean;
  readonly needs: string;
  start(port: number, cwd: string): Promise<ChildHandle[]>;
};

const LAUNCHERS: Readonly<Record<StoreName, Launcher>> = {
  SeaweedFS: {
    isInstalled: () => spawnSync('weed', ['version']).status === 0,
    needs: 'seaweedfs of conda-forge',
    start: async (port, cwd) => [
      new ChildHandle(spawn('weed', await seaweedArguments(port, cwd), { cwd })),
    ],
  },
  MinIO: {
    isInstalled: () => spawnSync('minio', ['--version']).status === 0,
    needs: 'minio-server of conda-forge',
    start: async (port, cwd) => {
      const env = {
        ...process.env,
        HOME: cwd,
        MINIO_ROOT_USER: ACCESS_KEY,
        MINIO_ROOT_PASSWORD: SECRET_KEY,
        MINIO_BROWSER: 'off',
        MINIO_UPDATE: 'off',
      };
      const args = ['server', `--address=127.0.0.1:${port}`, `${cwd}/data`];
      return [new ChildHandle(spawn('minio', args, { cwd, env }))];
    },
  },
  Ceph: { isInstalled: hasCeph, needs: 'Ceph, which `.ci/full drill` unpacks', start: startCeph },
  rclone: {
    isInstalled: () => spawnSync('rclone', ['version']).status === 0,
    needs: 'rclone of conda-forge',
    start: async (port, cwd) => {
      const options = [`--addr=127.0.0.1:${port}`, `--auth-key=${ACCESS_KEY},${SECRET_KEY}`];
      return [new ChildHandle(spawn('rclone', ['serve', 's3', cwd, ...options], { cwd }))];
    },
  },
};

/** A real S3 server on the loopback, with a bucket named `bucket`. */
export class ObjectStore {
  readonly port: number;
  readonly client: S3Client;
  readonly #children: readonly ChildHandle[];

  private constructor(port: number, children: readonly ChildHandle[]) {
    this.port = port;
    this.#children = children;
    this.client = new S3Client({
      endpoint: `http://127.0.0.1:${port}`,
      region: 'us-east-1',
      requestChecksumCalculation: 'WHEN_REQUIRED',
    });
  }

  /** Resolves when it accepts writes. The AWS variables of this process then lead to it. */
  static async start(name: StoreName): Promise<ObjectStore> {
    const launcher = LAUNCHERS[name];
    assert(launcher.isInstalled(), `the test needs ${launcher.needs}`);
    const port = await freePort();
    useS3Settings(s3Settings(port));
    // Each process of a test has a listener for the exit.
    process.setMaxListeners(30);
    const store = new ObjectStore(port, await launcher.start(port, makeFolder(name)));
    const Bucket = 'bucket';
    const first = new PutObjectCommand({ Bucket, Key: 'ready', Body: Buffer.alloc(10_000) });
    try {
      await store.#untilDone(() => store.client.send(new CreateBucketCommand({ Bucket })));
      // SeaweedFS accepts one write, and delays the next until it has run for 15 s.
      for (const _ of [1, 2]) await store.#untilDone(() => store.client.send(first));
    } catch (error) {
      await store.stop();
      throw error;
    }
    return store;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#children.map((child) => child.kill('SIGKILL')));
  }

  #untilDone(request: () => Promise<unknown>): Promise<void> {
    return until(
      async () => {
        for (const child of this.#children)
          assert(!child.ended, `the store has ended with ${child.exitText}: ${child.log}`);
        return (await Promise.allSettled([request()]))[0].status === 'fulfilled';
      },
      () => `the store does not serve: ${this.#children.map(({ log }) => log).join('\n')}`,
    );
  }
}

export function skipWithoutStore(name: StoreName): string | false {
  return skipUnless(LAUNCHERS[name].isInstalled(), `needs ${LAUNCHERS[name].needs}`);
}

async function seaweedArguments(port: number, folder: string): Promise<string[]> {
  const args = ['server', `-dir=${folder}`, '-ip=127.0.0.1', '-master.telemetry=false'];
  args.push('-master.volumeSizeLimitMB=256', '-volume.max=50', '-s3', '-s3.port.iceberg=0');
  const sockets: string[] = [];
  for (const part of ['master', 'volume', 'filer', 's3']) {
    args.push(`-${part}.port=${part === 's3' ? port : await freePort()}`);
    const grpc = await freePort();
    args.push(`-${part}.port.grpc=${grpc}`);
    sockets.push(`/tmp/seaweedfs-${part}-grpc-${grpc}.sock`);
  }
  // No option moves these into its folder.
  process.on('exit', () => {
    for (const socket of sockets) rmSync(socket, { force: true });
  });
  return [...args, '-filer.localSocket=filer.sock', '-s3.localSocket=s3.sock'];
}
