import { isSrvName } from '../../client/connect-string.ts';
import type { OkapiClient } from '../../client/index.ts';
import { loadConfig } from '../../vip/config/load-config.ts';
import type { VipConfig } from '../../vip/config/model.ts';
import { SRV_REMEDY } from '../../vip/config/okapi-settings.ts';
import type { VipStatus } from '../../vip/report/vip-status.ts';
import type { Options, Values } from '../command/command.ts';
import { CommandError, InvocationError } from '../command/exit.ts';
import type { VipPorts } from '../command/vip-ports.ts';
import { LOGIN_OPTIONS } from '../connect/login/login-options.ts';
import { CLIENT_CONFIGURATION } from '../connect/tls/client-configuration-option.ts';

export const DEFAULT_FILE = '/etc/keepalived/keepalived.conf';

/** Options of the commands that work on a running ensemble. */
export const SITE_OPTIONS = {
  f: {
    value: 'file',
    describe: `configuration file with the ensemble and passwords; default ${DEFAULT_FILE}`,
  },
  ensemble: {
    value: 'host:port',
    describe: 'the servers, as in zk1:2181,zk2:2181/chroot, instead of those in the file',
  },
  ...LOGIN_OPTIONS,
  ...CLIENT_CONFIGURATION,
} as const satisfies Options;

/**
 * Connects to the ensemble of a configuration.
 *
 * @param morePasswords besides those in the configuration
 */
export async function openSite(
  args: Values<typeof SITE_OPTIONS>,
  ports: VipPorts,
  morePasswords: readonly string[] = [],
): Promise<{ readonly client: OkapiClient; readonly site: string; readonly config: VipConfig }> {
  const file = args.f ?? DEFAULT_FILE;
  const { config, diagnostics } = await loadConfig(file, ports);
  const servers = ensembleOption(args) ?? config.okapi.ensemble;
  if (servers === null) {
    const error = diagnostics.find(({ severity }) => severity === 'error');
    throw new CommandError(
      `no ensemble is known: ${error?.what ?? `${file} has no line @okapi ensemble`}; ` +
        'add the line, or use --ensemble zk1:2181,zk2:2181',
    );
  }
  const passwords = config.instances.flatMap(({ password }) => password ?? []);
  const client = await ports.connect(servers, [...new Set([...passwords, ...morePasswords])]);
  return { client, site: config.okapi.site, config };
}

/** Returns `VI_1 (10.0.0.1, 10.0.0.2)`, or what is known of it. */
export function titleOf({ name, addresses }: Pick<VipStatus, 'name' | 'addresses'>): string {
  const list = addresses.join(', ');
  return name === null || name === list ? list : `${name} (${list})`;
}

/** Returns `--ensemble`; null if it is absent. @throws InvocationError */
export function ensembleOption(args: { readonly ensemble: string | null }): string | null {
  const text = args.ensemble;
  if (text === null || !isSrvName(text)) return text;
  throw new InvocationError(
    `--ensemble ${text}: SRV records are not supported here; ${SRV_REMEDY}`,
  );
}
