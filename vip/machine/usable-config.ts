import type {
  Command,
  HealthCheck,
  NotifyCommands,
  TrackedCheck,
  VipConfig,
} from '../config/model.ts';
import { commandsOf } from './check-machine.ts';
import { findScriptProblem, type ProgramSearch } from './script-problem.ts';

/**
 * Returns a configuration without the checks and the notify programs that cannot or must not run on
 * this machine; `checkMachine` has a diagnostic for each. As in keepalived, a check that is left
 * out changes no priority.
 */
export async function usableConfig(config: VipConfig, search: ProgramSearch): Promise<VipConfig> {
  const { enableScriptSecurity, fifos } = config.global;
  const refused = new Set<Command | null>();
  for (const command of commandsOf(config)) {
    if (await findScriptProblem(command, { ...search, enableScriptSecurity })) refused.add(command);
  }
  const keep = (command: Command | null): Command | null => (refused.has(command) ? null : command);
  const isUsable = (check: HealthCheck | TrackedCheck): boolean =>
    !('command' in check && refused.has(check.command));
  const withNotify = <T extends { readonly notify: NotifyCommands }>(owner: T): T => {
    const commands = Object.entries(owner.notify).map(([state, command]) => [state, keep(command)]);
    return { ...owner, notify: Object.fromEntries(commands) };
  };
  return {
    ...config,
    global: { ...config.global, fifos: fifos.map((it) => ({ ...it, script: keep(it.script) })) },
    checks: config.checks.filter(isUsable),
    instances: config.instances.map(withNotify),
    syncGroups: config.syncGroups.map(withNotify),
    virtualServers: config.virtualServers.map((service) => ({
      ...service,
      realServers: service.realServers.map((server) => ({
        ...server,
        notifyUp: keep(server.notifyUp),
        notifyDown: keep(server.notifyDown),
        checks: server.checks.filter(isUsable),
      })),
      quorumUp: keep(service.quorumUp),
      quorumDown: keep(service.quorumDown),
    })),
  };
}
