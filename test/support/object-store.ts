import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { ChildHandle } from './child-handle.ts';
import { freePort } from './free-port.ts';
import { skipUnless } from './program.ts';
import { ACCESS_KEY, SECRET_KEY, s3Settings, useS3Settings } from './s3-settings.ts';
import { makeFolder } from './temp-dir.ts';
import { until } from './until.ts';

/** SeaweedFS obeys the conditions of writes. rclone ignores them silently. */
export type StoreProgram = 'weed' | 'rclone';

/** A real S3 server on the loopback, with a bucket named `bucket`. */
export class ObjectStore {
  readonly port: number;
  readonly client: S3Client;
  readonly #child: ChildHandle;

  private constructor(port: number, child: ChildHandle) {
    this.port = port;
    this.#child = child;
    this.client = new S3Client({
      endpoint: `http://127.0.0.1:${port}`,
      region: 'us-east-1',
      requestChecksumCalculation: 'WHEN_REQUIRED',
    });
  }

  /** Resolves when it accepts writes. The AWS variables of this process then lead to it. */
  static async start(program: StoreProgram): Promise<ObjectStore> {
    const [port, cwd] = [await freePort(), makeFolder(program)];
    useS3Settings(s3Settings(port));
    // Each process of a test has a listener for the exit.
    process.setMaxListeners(30);
    const args =
      program === 'weed'
        ? await seaweedArguments(port, cwd)
        : [
            'serve',
            's3',
            cwd,
            `--addr=127.0.0.1:${port}`,
            `--auth-key=${ACCESS_KEY},${SECRET_KEY}`,
          ];
    const child = new ChildHandle(spawn(program, args, { cwd }));
    const store = new ObjectStore(port, child);
    const Bucket = 'bucket';
    await store.#untilDone(() => store.client.send(new CreateBucketCommand({ Bucket })));
    const first = new PutObjectCommand({ Bucket, Key: 'ready', Body: Buffer.alloc(10_000) });
    // SeaweedFS accepts one write, and delays the next until it has run for 15 s.
    for (const _ of [1, 2]) await store.#untilDone(() => store.client.send(first));
    return store;
  }

  stop(): Promise<void> {
    return this.#child.kill('SIGKILL');
  }

  #untilDone(request: () => Promise<unknown>): Promise<void> {
    const child = this.#child;
    return until(
      async () => {
        assert(!child.ended, `the store has ended with ${child.exitText}: ${child.log}`);
        return (await Promise.allSettled([request()]))[0].status === 'fulfilled';
      },
      () => `the store does not serve: ${child.log}`,
    );
  }
}

export function skipWithoutStore(program: StoreProgram): string | false {
  const name = program === 'weed' ? 'seaweedfs' : program;
  return skipUnless(spawnSync(program, ['version']).status === 0, `needs ${name} of conda-forge`);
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
