import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { until } from '../../../support/until.ts';
import { createCgroup, nestedCgroup, removeCgroup } from '../host/cgroups.ts';
import { TOOLS } from '../host/folders.ts';
import { sh } from '../host/run-program.ts';
import { writeCredentials } from '../node/credentials.ts';

const NODE_MAIN = path.resolve(import.meta.dirname, '../node/main.js');
const NAMESPACES = ['--net', '--mount', '--pid', '--uts', '--ipc', '--cgroup'];

export type StartedCluster = {
  /** Resolves when the node is ready. Rejects if it ends before. */
  readonly ready: Promise<void>;
  /** Resolves with the output of the node when it has ended. */
  readonly ended: Promise<string>;
  /** Ends all processes, and removes the cgroup and the folder. */
  stop(): Promise<void>;
};

/** Starts a cluster with its state in a new folder. It ends with this process at the latest. */
export function startCluster(folder: string): StartedCluster {
  const cgroups = nestedCgroup(`okapi-k8s-${process.pid}`);
  mkdirSync(folder, { mode: 0o700 });
  writeFileSync(`${folder}/pid`, `${process.pid}\n`);
  writeFileSync(`${folder}/cgroups.json`, JSON.stringify(cgroups));
  cgroups.forEach(createCgroup);
  writeCredentials(folder);
  const script = sh`
    for cgroup in ${cgroups}; do echo $$ >"$cgroup/cgroup.procs"; done
    exec unshare ${NAMESPACES} --propagation private --kill-child --mount-proc \
      catatonit -- ${process.execPath} ${NODE_MAIN}`;
  const env = {
    PATH: `${TOOLS}/bin:${process.env['PATH']}`,
    NODE_EXTRA_CA_CERTS: `${folder}/ca.pem`,
  };
  // Detached, so that Ctrl-C reaches only this process, which ends the node in order.
  const node = spawn('sh', ['-ec', script], { cwd: folder, env, detached: true });
  writeWrappers(folder, node.pid!);
  let output = '';
  node.stderr.on('data', (bytes) => {
    output = `${output}${bytes}`.slice(-8000);
  });
  const ended = once(node, 'close').then(() => output);
  const ready = new Promise<void>((resolve, reject) => {
    node.stdout.once('data', () => resolve());
    ended.then((text) => reject(new Error(`the cluster has not started: ${text}`)), reject);
  });
  const stop = async (): Promise<void> => {
    node.stdin.destroy();
    await ended;
    await removeCluster(folder);
  };
  return { ready, ended, stop };
}

/** Whether the process that has started the cluster in this folder still exists. */
export function isRunning(folder: string): boolean {
  if (!existsSync(`${folder}/pid`)) return false;
  const command = `/proc/${Number(readFileSync(`${folder}/pid`, 'utf8'))}/cmdline`;
  return existsSync(command) && readFileSync(command, 'utf8').includes('main.js');
}

/** Whether a killed run has left this folder. `cgroups.json` is written after `pid`. */
export function isAbandoned(folder: string): boolean {
  return existsSync(`${folder}/cgroups.json`) && !isRunning(folder);
}

/** Removes the cgroup and the folder of a cluster that has ended. Rejects if a process remains. */
export async function removeCluster(folder: string): Promise<void> {
  const file = `${folder}/cgroups.json`;
  const cgroups: string[] = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : [];
  await until(
    () => cgroups.every(removeCgroup),
    () => `cannot remove the cluster: processes remain in ${cgroups.find(existsSync)}; end them`,
  );
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}

/** Writes programs into `bin` that work on this cluster from any shell. */
function writeWrappers(folder: string, pid: number): void {
  const enter = [
    ...['nsenter', `--net=/proc/${pid}/ns/net`, 'env'],
    ...[`KUBECONFIG=${folder}/kubeconfig`, `KUBECACHEDIR=${folder}/cache`],
  ];
  const commands = {
    kubectl: [...enter, `${TOOLS}/bin/kubectl`],
    helm: [...enter, `${TOOLS}/bin/helm`],
    'on-node': enter,
  };
  // After SIGKILL the folder remains, and another process can get the number.
  const guard = sh`[ /proc/${`${pid}`}/cwd -ef ${folder} ] || { echo 'the cluster has ended' >&2; exit 1; }`;
  mkdirSync(`${folder}/bin`);
  for (const [name, command] of Object.entries(commands)) {
    writeFileSync(`${folder}/bin/${name}`, `#!/bin/sh\n${guard}\n${sh`exec ${command} "$@"`}\n`, {
      mode: 0o755,
    });
  }
}
