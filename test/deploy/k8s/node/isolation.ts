import assert from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import { readHierarchies } from '../host/cgroups.ts';
import { bash, runProgram, sh } from '../host/run-program.ts';
import { BRIDGE, NODE_ADDRESS, NODE_NAME } from './addresses.ts';

/** No namespace covers these. The kubelet insists on the values, so it reads them from files. */
const KUBELET_SYSCTLS = {
  'vm/overcommit_memory': '1',
  'vm/panic_on_oom': '0',
  'kernel/panic': '10',
  'kernel/panic_on_oops': '1',
  'kernel/keys/root_maxkeys': '1000000',
  'kernel/keys/root_maxbytes': '25000000',
};

/** Sets up the new namespaces, so that what the node writes stays in them, or in `folder`. */
export async function isolate(folder: string): Promise<void> {
  const isInside = process.ppid === 1 && Object.keys(networkInterfaces()).length === 0;
  assert(isInside, 'the node has namespaces of its own');
  const parts = [privateFiles(folder), kernelSettings(), ownCgroups(), network()];
  // The mounts were private so far, so they are shared with containers, and not with the machine.
  await runProgram(bash([...parts, 'mount --make-rshared /'].join('\n')));
}

function privateFiles(folder: string): string {
  return sh`
    cd ${folder}
    mkdir lib log
    echo 127.0.0.1 localhost ${NODE_NAME} >hosts
    mount -n -t tmpfs -o mode=755 tmpfs /run
    mount --bind hosts /etc/hosts
    mount --bind lib /var/lib
    mount --bind log /var/log
    hostname ${NODE_NAME}`;
}

/** Leaves only the settings of the network namespace writable. */
function kernelSettings(): string {
  const replaced = Object.entries(KUBELET_SYSCTLS).map(
    ([name, value]) => sh`
      file=$(mktemp -p /run)
      echo ${value} >$file
      mount --bind -o ro $file /proc/sys/${name}`,
  );
  return `
    for folder in /proc/sys/*; do
      [ $folder = /proc/sys/net ] || mount --bind -o ro $folder $folder
    done
    ${replaced.join('')}
    [ ! -w /proc/sys/vm/swappiness ]
    [ ! -w /proc/sys/kernel/pid_max ]`;
}

/** Mounts /sys anew, read-only, and with the cgroup of the cluster as the root of all cgroups. */
function ownCgroups(): string {
  const mounts = readHierarchies().map(
    ({ mountPoint, type, options }) => sh`
      mkdir -p ${mountPoint}
      mount -t ${type} -o ${options} cgroup ${mountPoint}`,
  );
  return `
    umount --lazy /sys
    mount -t sysfs -o ro sysfs /sys
    mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
    ${mounts.join('')}`;
}

/** No interface leads out. The bridge has a fixed address, or it would take that of a pod. */
function network(): string {
  return sh`
    ip link set lo up
    ip link add ${BRIDGE} address 02:00:00:00:00:01 type bridge
    ip address add ${NODE_ADDRESS}/16 dev ${BRIDGE}
    ip link set ${BRIDGE} up
    ip route add default dev ${BRIDGE}
    echo 1 >/proc/sys/net/ipv4/ip_forward
    echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables`;
}
