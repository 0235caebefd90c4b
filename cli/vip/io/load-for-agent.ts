import { hostname } from 'node:os';
import { diagnosticText } from '../../../vip/config/diagnostics.ts';
import { type LoadedConfig, loadConfig } from '../../../vip/config/load-config.ts';
import type { VipConfig } from '../../../vip/config/model.ts';
import { SYSTEM_CONFIG_FILES } from '../../../vip/io/system-config-files.ts';
import { SYSTEM_MACHINE_FACTS } from '../../../vip/io/system-machine-facts.ts';
import { checkMachine, needsProcessName } from '../../../vip/machine/check-machine.ts';
import { remembering } from '../../../vip/machine/script-problem.ts';
import { usableConfig } from '../../../vip/machine/usable-config.ts';
import { DEFAULT_FILE, ensembleOption } from '../site.ts';
import type { AgentArguments } from '../vip-text.ts';
import type { AgentLog } from './agent-log.ts';

export type AgentConfig = {
  readonly config: VipConfig;
  /** Its mistakes, for status and mails. */
  readonly diagnostics: readonly string[];
  /** Whether a script looks for a process with the name keepalived. */
  readonly needsName: boolean;
};

/** Loads the file of `-f` for the machine of `-i`. */
export function loadOwnConfig(args: Pick<AgentArguments, 'f' | 'i'>): Promise<LoadedConfig> {
  return loadConfig(args.f ?? DEFAULT_FILE, {
    hostName: hostname(),
    configId: args.i ?? undefined,
    files: SYSTEM_CONFIG_FILES,
    environmentVariable: (name) => process.env[name],
  });
}

/** Loads the configuration, and prints its mistakes. Returns null if it cannot be used. */
export async function loadForAgent(
  args: AgentArguments,
  log: AgentLog,
): Promise<AgentConfig | null> {
  const loaded = await loadOwnConfig(args);
  const machine = remembering({
    facts: SYSTEM_MACHINE_FACTS,
    searchPath: process.env['PATH'] ?? '/usr/sbin:/usr/bin:/sbin:/bin',
  });
  const diagnostics = [...loaded.diagnostics, ...(await checkMachine(loaded.config, machine))];
  for (const diagnostic of diagnostics) log.diagnostic(diagnostic);
  if (!loaded.canStart) return null;
  const usable = await usableConfig(loaded.config, machine);
  const config: VipConfig = {
    ...usable,
    instances: args.C ? [] : usable.instances,
    static: args.C ? { addresses: [], routing: [] } : usable.static,
    virtualServers: args.P ? [] : usable.virtualServers,
  };
  const ensemble = ensembleOption(args) ?? config.okapi.ensemble;
  // Virtual servers alone have nothing to agree about.
  if (ensemble !== null || config.instances.length === 0) {
    const mistakes = diagnostics.filter(({ severity }) => severity === 'warning');
    return {
      config: { ...config, okapi: { ...config.okapi, ensemble } },
      diagnostics: mistakes.map(diagnosticText),
      needsName: await needsProcessName(config, machine),
    };
  }
  log.error(
    'no ensemble is named; add a line such as ' +
      '@okapi ensemble zk1:2181,zk2:2181,zk3:2181 to the configuration, or use --ensemble',
  );
  return null;
}
