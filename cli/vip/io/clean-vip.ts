import { ipvsRules, parseIpvsRules } from '../../../vip/balancer/ipvs/ipvs-rules.ts';
import { removeLeftServers, SERVERS_TABLE } from '../../../vip/balancer/nft/nft-table.ts';
import type { VipConfig } from '../../../vip/config/model.ts';
import { InstanceLocks } from '../../../vip/io/instance-locks.ts';
import { runLine } from '../../../vip/kernel/command-shell.ts';
import { fenceKey } from '../../../vip/kernel/fence-commands.ts';
import { refusalIn } from '../../../vip/kernel/fence-refusal.ts';
import { CommandChild, IP, NFT_PATIENT } from '../../../vip/kernel/io/command-child.ts';
import { systemTool } from '../../../vip/kernel/io/system-tool.ts';
import {
  fencedAddresses,
  findFences,
  removeFence,
  removeLeasedAddresses,
} from '../../../vip/kernel/left-fences.ts';
import { openRouting } from '../../../vip/routing/io/open-routing.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { CommandError } from '../../command/exit.ts';
import { DEFAULT_FILE } from '../site.ts';
import { mayKeepalivedRun } from './keepalived-process.ts';
import { loadOwnConfig } from './load-for-agent.ts';

const TEXT = {
  name: 'vip clean',
  description:
    'Removes the kernel state that a killed okapi vip left on this machine: first the virtual ' +
    'IPs, then routes, nftables tables and virtual servers. Run it before another program, such ' +
    'as keepalived, takes over the addresses. It is not needed before restarting okapi vip.\n\n' +
    'The configuration identifies what is not tagged in the kernel: IPVS virtual servers, and ' +
    'the addresses if the tables are gone. Addresses with an unlimited lifetime, such as those ' +
    'in static_ipaddress, are kept, as is IPVS while keepalived is running. static_routes are ' +
    'removed.\n\n' +
    'The exit code is 0 if nothing is left, and 1 if okapi vip is running or something cannot be ' +
    'removed.',
  options: {
    f: { value: 'file', describe: `configuration file; default ${DEFAULT_FILE}, if it exists` },
    i: { value: 'id', describe: 'configuration ID, for lines such as @ka1 priority 9' },
  },
  examples: [['vip clean', 'after kill -9, if okapi vip will not be restarted']],
} as const satisfies Declaration;

export const vipClean = defineCommand(TEXT, async (args, { out }) => {
  const nft = new CommandChild(NFT_PATIENT);
  const ip = new CommandChild(IP);
  let lineCount = 0;
  const print = (line: string): void => {
    lineCount += 1;
    out.line(line);
  };
  try {
    const { config, files } = await loadOwnConfig(args);
    if (args.f !== null && files.length === 0) {
      throw new CommandError(
        `nothing was removed: ${args.f} cannot be read; correct -f, or leave it out`,
      );
    }
    await clean(config, { nft, ip, print });
    if (lineCount === 0) out.line('nothing was left');
    return 0;
  } finally {
    nft.close();
    ip.close();
  }
});

type CleanPorts = {
  readonly nft: CommandChild;
  readonly ip: CommandChild;
  readonly print: (line: string) => void;
};

async function clean(config: VipConfig, { nft, ip, print }: CleanPorts): Promise<void> {
  const refusal = refusalIn(await runLine(nft, 'list tables'));
  // Without nftables, an agent has made no tables.
  if (refusal !== null && refusal.kind !== 'missing') {
    throw new CommandError(`${refusal.what}; run as root, or with the capability CAP_NET_ADMIN`);
  }
  const fences = await findFences(nft);
  const addresses = new Set(config.instances.flatMap((it) => it.addresses.map(fenceKey)));
  for (const fence of fences) {
    const fenced = await fencedAddresses(fence, nft);
    if (fenced === null) {
      throw new CommandError(`nothing was removed: nft cannot list ${fence.name}; try again`);
    }
    for (const it of fenced) addresses.add(it);
  }
  const locks = new InstanceLocks();
  const taken = await locks.list();
  if (taken === null) {
    throw new CommandError(
      'nothing was removed: /proc/net/unix cannot be read, so it is unknown whether okapi vip runs; run this where /proc is fully mounted',
    );
  }
  // The locks also keep an agent from starting in the meantime.
  const names = [...fences.map(({ name }) => name), ...addresses, SERVERS_TABLE];
  for (const name of [...names, ...taken]) {
    const owner = await locks.take(name);
    if (owner === null) continue;
    throw new CommandError(
      `nothing was removed: okapi vip runs as ${owner}; stop it, for example with systemctl ` +
        'stop okapi-vip, and it removes everything itself',
    );
  }
  const found = await removeLeasedAddresses((it) => addresses.has(fenceKey(it)), ip);
  if (found === null && addresses.size > 0) {
    throw new CommandError(
      'cannot remove the addresses: ip fails, so the tables stay and keep them silent; check ' +
        'that ip address works as this user, and run the command again',
    );
  }
  for (const { place } of found?.removed ?? []) print(`removed the address ${place}`);
  for (const { ip } of found?.permanent ?? []) {
    print(`${ip} stays: another program has added it; no fence covers it now`);
  }
  const { routing, close } = openRouting();
  const routeCount = await routing.flush().finally(close);
  if (routeCount > 0) print(`removed ${routeCount} routes and rules`);
  for (const fence of fences) {
    if (await removeFence(fence, nft)) print(`removed the tables ${fence.name}`);
    else throw new CommandError(`cannot remove the tables ${fence.name}: nft fails; try again`);
  }
  for (const table of await removeLeftServers({ nft, locks })) print(`removed the table ${table}`);
  await removeIpvsServices(config, print);
}

async function removeIpvsServices(config: VipConfig, print: CleanPorts['print']): Promise<void> {
  if (config.virtualServers.length === 0) return;
  const ipvsadm = systemTool('ipvsadm');
  const listed = await ipvsadm(['-Sn']);
  if (listed?.status !== 0) return;
  const found = parseIpvsRules(listed.output);
  const configured = ipvsRules(config.virtualServers.map((it) => ({ ...it, pool: [] })));
  const left = [...configured.keys()].filter((key) => found.has(key));
  if (left.length > 0 && (await mayKeepalivedRun())) {
    print('the virtual servers of IPVS stay: keepalived may be running and using them');
    return;
  }
  for (const key of left) {
    const result = await ipvsadm(['-R'], `-D ${key}\n`);
    if (result?.status !== 0) {
      throw new CommandError(
        `cannot remove ${key} from IPVS: ipvsadm fails; try ipvsadm -D ${key}`,
      );
    }
    print(`removed the virtual server ${key} from IPVS`);
  }
}
