import { makeTempDir } from '../../../support/temp-dir.ts';
import { findProgram } from '../host/prerequisites.ts';
import { runProgram } from '../host/run-program.ts';
import { NODE_ADDRESS } from '../node/addresses.ts';
import type { Namespace } from './namespace.ts';

const ENDPOINT = `http://${NODE_ADDRESS}:8333`;
const KEYS = ['AWS_ACCESS_KEY_ID=test', 'AWS_SECRET_ACCESS_KEY=testsecret'];

/**
 * Runs SeaweedFS with `s3://bucket` in the network of the cluster, which has no way out. `work`
 * gets the settings of the chart for it.
 */
export async function withBucket(
  namespace: Namespace,
  work: (settings: readonly string[]) => Promise<void>,
): Promise<void> {
  if (findProgram('weed') === undefined) {
    throw new Error(
      'cannot start a store: weed is not in the PATH; install seaweedfs of conda-forge',
    );
  }
  const onNode = `${namespace.cluster}/bin/on-node`;
  const temp = await makeTempDir('bucket');
  const end = new AbortController();
  const server = [
    ...[
      onNode,
      ...KEYS,
      'AWS_EC2_METADATA_DISABLED=true',
      'weed',
      'server',
      `-dir=${temp.path}`,
      `-ip=${NODE_ADDRESS}`,
    ],
    ...['-master.telemetry=false', '-master.volumeSizeLimitMB=64', '-volume.max=50'],
    ...['-volume.port=8340', '-filer.localSocket=filer.sock'],
    ...['-s3', '-s3.port.iceberg=0', '-s3.localSocket=s3.sock'],
  ];
  const running = runProgram(server, { cwd: temp.path, signal: end.signal });
  const create = [
    ...[onNode, 'curl', '-fsS', '--noproxy', '*', '-X', 'PUT', `${ENDPOINT}/bucket`],
    ...['--retry', '120', '--retry-delay', '1', '--retry-connrefused'],
    ...['--aws-sigv4', 'aws:amz:us-east-1:s3', '-u', 'test:testsecret'],
    ...['-H', 'x-amz-content-sha256: UNSIGNED-PAYLOAD'],
  ];
  try {
    await Promise.race([running, runProgram(create, { signal: end.signal })]);
    const keys = KEYS.map((it) => `--from-literal=${it}`);
    await namespace.kubectl(['create', 'secret', 'generic', 's3', ...keys]);
    await work(['s3.secret=s3', `s3.endpoint=${ENDPOINT}`, 's3.region=us-east-1']);
  } finally {
    end.abort();
    await Promise.allSettled([running]);
    await temp.remove();
  }
}
