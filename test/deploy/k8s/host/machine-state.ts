/** What a cluster must leave as it is on the machine. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { runProgram } from './run-program.ts';

/** Settings only: counters are read-only files, except for those that are named here. */
const SETTINGS = String.raw`find /proc/sys /sys/module/nf_conntrack/parameters -type f -perm -u=rw \
  ! -name ns_last_pid ! -name stat_refresh ! -name perf_event_max_sample_rate -exec grep -sH '' {} +`;
const LISTINGS = [
  ['sh', '-c', `${SETTINGS} || true`],
  ['ip', '-brief', 'address'],
  ['ip', '-4', 'route'],
  ['nft', '--stateless', 'list', 'ruleset'],
  ['findmnt', '--raw', '--output', 'TARGET,FSTYPE,PROPAGATION'],
];
/** Where Kubernetes and containerd write by default. */
const FOLDERS = [
  ...['kubelet', 'containerd', 'cni'].map((name) => `/var/lib/${name}`),
  ...['/var/log/pods', '/run/containerd', '/opt/containerd', '/usr/libexec/kubernetes'],
];

/** Lines that describe sysctls, addresses, routes, firewall, mounts and folders. */
export type MachineState = ReadonlySet<string>;

export async function readMachineState(): Promise<MachineState> {
  const texts = await Promise.all(LISTINGS.map((command) => runProgram(command)));
  // Some files refuse to be read, so the exit code of find says nothing.
  assert(texts[0]!.includes('/vm/overcommit_memory:'), 'the sysctls of the machine were read');
  return new Set([...texts.flatMap((text) => text.split('\n')), ...FOLDERS.filter(existsSync)]);
}

/** Throws an error with the differences, if there are any. */
export async function assertMachineUnchanged(before: MachineState): Promise<void> {
  const now = await readMachineState();
  const changes = [
    ...[...before].filter((line) => !now.has(line)).map((line) => `- ${line}`),
    ...[...now].filter((line) => !before.has(line)).map((line) => `+ ${line}`),
  ];
  if (changes.length === 0) return;
  throw new Error(
    `the cluster or another program has changed the machine:\n${changes.slice(0, 40).join('\n')}`,
  );
}
