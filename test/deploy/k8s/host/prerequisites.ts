import { existsSync, lstatSync } from 'node:fs';
import path from 'node:path';
import { CNI_PLUGINS, HOME, TOOLS } from './folders.ts';

/** Programs, and the packages that have them. */
const DEBIAN = {
  containerd: 'containerd',
  runc: 'runc',
  [`${CNI_PLUGINS}/bridge`]: 'containernetworking-plugins',
  catatonit: 'catatonit',
  mmdebstrap: 'mmdebstrap',
  ip: 'iproute2',
  iptables: 'iptables',
  nft: 'nftables',
  unshare: 'util-linux',
  git: 'git',
};
const CONDA = {
  'kube-apiserver': 'kubernetes-server=1.34',
  kubelet: 'kubernetes-node=1.34',
  kubectl: 'kubernetes-client=1.34',
  helm: 'kubernetes-helm',
  etcd: 'etcd',
  coredns: 'coredns',
};

/** Returns the file of a program in the PATH. */
export function findProgram(name: string): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(path.delimiter);
  return folders.map((folder) => path.resolve(folder, name)).find(existsSync);
}

/** Throws an error with the commands that install what this machine lacks. */
export function checkPrerequisites(): void {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    throw new Error('cannot run Kubernetes: it needs namespaces and cgroups; run as root on Linux');
  }
  const home = lstatSync(HOME, { throwIfNoEntry: false });
  if (home !== undefined && (home.uid !== 0 || (home.mode & 0o022) !== 0)) {
    throw new Error(
      `cannot run programs from ${HOME}: it is a link, or others can change it; set OKAPI_K8S_HOME to a folder that only root can write`,
    );
  }
  if (!existsSync('/proc/sys/net/bridge')) {
    throw new Error(
      'cannot run Kubernetes: Services need a filter on the bridge; run modprobe br_netfilter',
    );
  }
  checkPrograms();
}

function checkPrograms(): void {
  const debian = Object.entries(DEBIAN).filter(([name]) => findProgram(name) === undefined);
  const conda = Object.keys(CONDA).filter((name) => !existsSync(`${TOOLS}/bin/${name}`));
  const missing = [...debian.map(([name]) => name), ...conda];
  if (missing.length === 0) return;
  const lines = [`cannot run Kubernetes: this machine lacks ${missing.join(', ')}; run`];
  if (debian.length > 0) lines.push(`apt-get install ${debian.map(([, it]) => it).join(' ')}`);
  if (missing.includes('containerd')) {
    lines.push('systemctl disable --now containerd  # Debian starts it; the cluster has its own');
  }
  if (conda.length > 0) {
    lines.push(`micromamba create -y -p ${TOOLS} -c conda-forge ${Object.values(CONDA).join(' ')}`);
  }
  throw new Error(lines.join('\n  '));
}
