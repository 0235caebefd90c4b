import { type ACL, ErrorCode, isZkError, type OkapiClient } from '../../client/index.ts';
import { loadConfig } from '../../vip/config/load-config.ts';
import { requestPath } from '../../vip/lease/lease-paths.ts';
import { decodeRecord } from '../../vip/lease/lease-record.ts';
import { ownerOf } from '../../vip/lease/node-owner.ts';
import { leaseUnitsOf, routerIdOf } from '../../vip/lease-unit.ts';
import { ownedLeases } from '../../vip/owned-leases.ts';
import { decodeReport, reportsPath } from '../../vip/report/machine-report.ts';
import { readNode } from '../../vip/report/vip-status.ts';
import { type Declaration, defineCommand } from '../command/command.ts';
import { CommandError, InvocationError } from '../command/exit.ts';
import { DEFAULT_FILE, openSite, SITE_OPTIONS } from './site.ts';

/** Admits the machines to their nodes after a change of the password. */
const TEXT = {
  name: 'vip password',
  description:
    'Restores the machines’ access to the ensemble after all of them were restarted with a new ' +
    'auth_pass. The log then reports that another auth_pass protects the addresses. A reload ' +
    'does not need this command.',
  operands: {
    old: { describe: 'the previous auth_pass; default: prompt for it', required: false },
  },
  options: SITE_OPTIONS,
  examples: [
    ['vip password', 'prompts for the old auth_pass; reads the new one from the configuration'],
  ],
} as const satisfies Declaration;

export const vipPassword = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openVip(args);
  const { config } = await loadConfig(args.f ?? DEFAULT_FILE, ports);
  const given = args.old ?? (await ports.askPassword('Old auth_pass: '));
  if (given === null) {
    throw new InvocationError(
      'cannot ask for the old auth_pass without a terminal; add it as an operand',
    );
  }
  // keepalived takes eight characters of a password, too.
  const old = given.slice(0, 8);
  const { client, site } = await openSite(args, ports, [old]);
  const reports = await client.getChildren(reportsPath(site)).catch(() => []);
  let count = 0;
  for (const unit of leaseUnitsOf(config)) {
    const { password } = unit.instances[0]!;
    if (password === null) continue;
    const leases = await ownedLeases(client, unit, { site });
    const paths = leases.flatMap((path) => [path, requestPath(path)]);
    for (const name of reports.filter((it) => it.endsWith(`:${encodeURIComponent(unit.name)}`))) {
      const path = `${reportsPath(site)}/${name}`;
      if (routerIdOf(unit) === null || (await reportsOn(client, path, leases))) paths.push(path);
    }
    for (const path of paths) if (await admit(client, path, ownerOf(password))) count++;
    // A machine that has failed may have left a heartbeat, which the others must revoke.
    const record = await client.getData(leases[0]!).catch(() => null);
    const { heartbeat } = decodeRecord(record?.data ?? new Uint8Array(), 0);
    if (heartbeat !== undefined) await admit(client, heartbeat.path, ownerOf(password));
  }
  if (count === 0) throw new CommandError('there are no nodes of these instances in the ensemble');
  ports.out.line(`${count} nodes now have the auth_pass of the configuration`);
  return 0;
});

/** Whether a report concerns one of these leases, and not an unrelated instance of that name. */
async function reportsOn(
  client: OkapiClient,
  path: string,
  leases: readonly string[],
): Promise<boolean> {
  const found = await readNode(client, path);
  if (found === null) return false;
  const node = decodeReport(found.data)?.addresses[0];
  return leases.some((lease) => lease.endsWith(`/${node}`));
}

/** Resolves with whether the node exists. */
async function admit(client: OkapiClient, path: string, owner: ACL): Promise<boolean> {
  try {
    await client.setACL(path, [owner]);
    return true;
  } catch (error) {
    if (isZkError(error, ErrorCode.NONODE)) return false;
    if (!isZkError(error, ErrorCode.NOAUTH)) throw error;
    throw new CommandError(
      `${path} has yet another auth_pass; write the one before the last change`,
    );
  }
}
