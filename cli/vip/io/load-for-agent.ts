import { hostname } from 'node:os';
import { loadConfig } from '../../../failover/config/load-config.ts';
import type { VipConfig } from '../../../failover/config/model.ts';
import { remarkText } from '../../../failover/config/remark.ts';
import { SYSTEM_CONFIG_FILES } from '../../../failover/io/system-config-files.ts';
import { SYSTEM_MACHINE_FACTS } from '../../../failover/io/system-machine-facts.ts';
import { checkMachine, needsProcessName } from '../../../failover/machine/check-machine.ts';
import { usableConfig } from '../../../failover/machine/usable-config.ts';
import type { Arguments } from '../../command/arguments.ts';
import { ensembleOption } from '../ensemble-option.ts';
import { DEFAULT_FILE } from '../site.ts';
import type { AgentLog } from './agent-log.ts';

export type AgentConfig = {
  readonly config: VipConfig;
  /** Its mistakes, for status and mails. */
  readonly remarks: readonly string[];
  /** Whether a script looks for a process with the name keepalived. */
  readonly needsName: boolean;
};

/** Loads the configuration, and prints its mistakes. Returns null if it cannot be used. */
export async function loadForAgent(args: Arguments, log: AgentLog): Promise<AgentConfig | null> {
  const loaded = await loadConfig(args.text('f') ?? DEFAULT_FILE, {
    hostName: hostname(),
    configId: args.text('i') ?? undefined,
    files: SYSTEM_CONFIG_FILES,
    environmentVariable: (name) => process.env[name],
  });
  const machine = {
    facts: SYSTEM_MACHINE_FACTS,
    searchPath: process.env['PATH'] ?? '/usr/sbin:/usr/bin:/sbin:/bin',
  };
  const remarks = [...loaded.remarks, ...(await checkMachine(loaded.config, machine))];
  for (const remark of remarks) log.remark(remark);
  if (!loaded.canStart) return null;
  const usable = await usableConfig(loaded.config, machine);
  const config: VipConfig = {
    ...usable,
    instances: args.flag('C') ? [] : usable.instances,
    static: args.flag('C') ? { addresses: [], routing: [] } : usable.static,
    virtualServers: args.flag('P') ? [] : usable.virtualServers,
  };
  const ensemble = ensembleOption(args) ?? config.okapi.ensemble;
  // Virtual servers alone have nothing to agree about.
  if (ensemble !== null || config.instances.length === 0) {
    const mistakes = remarks.filter(({ severity }) => severity === 'warning');
    return {
      config: { ...config, okapi: { ...config.okapi, ensemble } },
      remarks: mistakes.map(remarkText),
      needsName: await needsProcessName(config, machine),
    };
  }
  log.error(
    'no ensemble is named; add a line such as ' +
      '@okapi ensemble zk1:2181,zk2:2181,zk3:2181 to the configuration, or use --ensemble',
  );
  return null;
}
