import type {
  Command,
  NotifyCommands,
  RealServer,
  VipConfig,
  VirtualServer,
} from '../config/model.ts';
import type { MachineFacts } from './machine-facts.ts';
import { findScriptProblem } from './script-problem.ts';

/**
 * Returns a configuration without the checks and the notify programs that cannot or must not run on
 * this machine; `checkMachine` has a diagnostic for each. As in keepalived, a check that is left
 * out changes no priority.
 */
export async function usableConfig(
  config: VipConfig,
  options: { readonly facts: MachineFacts; readonly searchPath: string },
): Promise<VipConfig> {
  const { enableScriptSecurity } = config.global;
  const isUsable = async (command: Command): Promise<boolean> =>
    (await findScriptProblem(command, { ...options, enableScriptSecurity })) === null;
  const keep = async (command: Command | null): Promise<Command | null> =>
    command !== null && (await isUsable(command)) ? command : null;
  const withNotify = async <T extends { readonly notify: NotifyCommands }>(
    owner: T,
  ): Promise<T> => {
    const { master, backup, fault, stop, any } = owner.notify;
    const notify: NotifyCommands = {
      master: await keep(master),
      backup: await keep(backup),
      fault: await keep(fault),
      stop: await keep(stop),
      any: await keep(any),
    };
    return { ...owner, notify };
  };
  const withPrograms = async (server: RealServer): Promise<RealServer> => {
    const checks = await Promise.all(
      server.checks.map(async (check) => {
        return check.kind !== 'misc' || (await isUsable(check.command)) ? [check] : [];
      }),
    );
    const notifyUp = await keep(server.notifyUp);
    const notifyDown = await keep(server.notifyDown);
    return { ...server, notifyUp, notifyDown, checks: checks.flat() };
  };
  const withServers = async (server: VirtualServer): Promise<VirtualServer> => ({
    ...server,
    realServers: await Promise.all(server.realServers.map(withPrograms)),
    quorumUp: await keep(server.quorumUp),
    quorumDown: await keep(server.quorumDown),
  });
  const checks = await Promise.all(
    config.checks.map(async (check) => {
      return check.kind !== 'script' || (await isUsable(check.command)) ? [check] : [];
    }),
  );
  const fifos = await Promise.all(
    config.global.fifos.map(async (fifo) => ({ ...fifo, script: await keep(fifo.script) })),
  );
  return {
    ...config,
    global: { ...config.global, fifos },
    checks: checks.flat(),
    instances: await Promise.all(config.instances.map(withNotify)),
    syncGroups: await Promise.all(config.syncGroups.map(withNotify)),
    virtualServers: await Promise.all(config.virtualServers.map(withServers)),
  };
}
