import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { type Arguments, type Declaration, defineCommand } from '../../command/command.ts';
import { CommandError } from '../../command/exit.ts';
import { CLIENT_CONFIGURATION } from '../../connect/tls/client-configuration-option.ts';
import { findClientConfiguration } from '../../connect/tls/io/find-server-access.ts';
import { parseEnvironmentFile, splitWords } from '../../run/service/environment-file.ts';
import { idsOf } from '../../run/service/io/system-service.ts';
import { catchingSignals, VIP_SERVICES } from '../../run/service/io/vip-services.ts';
import { readUnitName } from '../../run/service/unit-name.ts';
import { installVip } from '../../run/service/vip-service.ts';
import { OPTION_FILES, OPTION_VARIABLES, vipUnit } from '../../run/service/vip-unit.ts';
import { findLostOptions } from '../keepalived-options.ts';
import { DEFAULT_FILE, ensembleOption } from '../site.ts';
import { mayBeKeepalived } from './keepalived-process.ts';

/** The PATH that systemd gives to services. */
const SERVICE_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** How systemd will start the agent. */
type Launch = {
  /** Program with its arguments, as in the unit. */
  readonly command: readonly string[];
  /** Arguments from keepalived's option files. */
  readonly options: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  /** Null for root. */
  readonly user: string | null;
};

const TEXT = {
  name: 'vip install',
  description:
    'Installs okapi vip as a systemd service, and starts it in place of keepalived. The command ' +
    'first runs okapi vip --dry-run as the service would, with the options in ' +
    '/etc/default/keepalived and /etc/sysconfig/keepalived. If that fails, nothing is changed. ' +
    'If an instance then reports no state, or if the command is interrupted, it restores what ' +
    'was running before.\n\n' +
    'Afterwards, systemctl start, stop, restart and reload keepalived act on this service. okapi ' +
    'service uninstall --name okapi-vip removes it, and starts keepalived again.',
  options: {
    f: { value: 'file', describe: `configuration file; default ${DEFAULT_FILE}` },
    ensemble: {
      value: 'host:port',
      describe: 'the ensemble, if the configuration does not specify one',
    },
    ...CLIENT_CONFIGURATION,
    user: {
      value: 'name',
      describe:
        'user that runs the service and its scripts; default root, which can run scripts as ' +
        'other users',
    },
    name: { value: 'unit', describe: 'unit name; default okapi-vip' },
    print: { describe: 'print the unit without changing anything' },
  },
  examples: [
    ['vip install', 'take over the addresses in this machine’s keepalived.conf'],
    ['vip install --print', 'preview the unit'],
  ],
} as const satisfies Declaration;

export const vipInstall = defineCommand(TEXT, async (args, { out }) => {
  const name = readUnitName(args.name ?? 'okapi-vip');
  const command = commandOf(args);
  const user = args.user;
  if (args.print) {
    out.line(vipUnit(command, user).trimEnd());
    return 0;
  }
  const launch = { command, user, ...(await readOptionFiles()) };
  const digest = await digestOf(launch);
  const lines = await catchingSignals((signal) =>
    installVip(
      {
        name,
        signal,
        unit: ({ isLinked }) => vipUnit(command, user, { name, isLinked, digest }),
        examine: async (keepalivedPid) => {
          if (keepalivedPid === null) await checkNoOtherKeepalived();
          else await checkOptionsOf(keepalivedPid, launch);
          await dryRun(launch);
        },
      },
      VIP_SERVICES,
    ),
  );
  for (const line of lines) out.line(line);
  out.line(`Log: journalctl -u ${name}. State: okapi vip status`);
  return 0;
});

function commandOf(args: Arguments<typeof TEXT>): readonly string[] {
  const file = args.f;
  const ensemble = ensembleOption(args);
  const configuration = findClientConfiguration(args['client-configuration']);
  return [
    process.execPath,
    path.resolve(process.argv[1] ?? ''),
    'vip',
    ...(file === null ? [] : ['-f', path.resolve(file)]),
    ...(ensemble === null ? [] : ['--ensemble', ensemble]),
    ...(configuration === null ? [] : ['--client-configuration', path.resolve(configuration)]),
  ];
}

async function readOptionFiles(): Promise<Pick<Launch, 'options' | 'variables'>> {
  // systemd, too, skips a file that it cannot read.
  const texts = await Promise.all(OPTION_FILES.map((it) => readFile(it, 'utf8').catch(() => '')));
  const variables = Object.fromEntries(texts.flatMap((text) => [...parseEnvironmentFile(text)]));
  const options = OPTION_VARIABLES.flatMap((name) => splitWords(variables[name] ?? ''));
  return { options, variables };
}

/** Returns a digest of what a reload does not read again: options, program and credentials. */
async function digestOf({ command, options }: Launch): Promise<string> {
  const at = command.indexOf('--client-configuration');
  const files = [...command.slice(0, 2), ...OPTION_FILES, ...(at < 0 ? [] : [command[at + 1]!])];
  // Times instead of contents: every user can read the unit, and the files can have passwords.
  const stats = await Promise.all(files.map((file) => stat(file).catch(() => null)));
  const facts = JSON.stringify([options, stats.map((it) => it?.ctimeMs)]);
  return createHash('sha256').update(facts).digest('hex').slice(0, 16);
}

/** Checks that no keepalived runs outside its unit: a rollback could not start it again. */
async function checkNoOtherKeepalived(): Promise<void> {
  const pid = Number(await VIP_SERVICES.read('/run/keepalived.pid'));
  if (!Number.isInteger(pid) || pid < 1 || !(await mayBeKeepalived(pid))) return;
  throw new CommandError(
    `nothing was changed: keepalived runs as process ${pid}, outside keepalived.service; stop it and remove what starts it at boot`,
  );
}

/** Checks that the agent gets the options which keepalived has from a customized unit. */
async function checkOptionsOf(pid: string, { command, options }: Launch): Promise<void> {
  const line = await readFile(`/proc/${pid}/cmdline`, 'utf8');
  const lost = findLostOptions({ keepalived: line.split('\0'), agent: [...command, ...options] });
  if (lost.length === 0) return;
  throw new CommandError(
    `nothing was changed: keepalived runs with ${lost.join(' ')}, and the service would not; add that to DAEMON_ARGS in ${OPTION_FILES[0]}, or restart keepalived if it is outdated`,
  );
}

/** Runs `okapi vip --dry-run` with the user, directory and environment of the service. */
async function dryRun({ command, options, variables, user }: Launch): Promise<void> {
  // With -l, the findings are printed also if the log goes to syslog.
  const [program = '', ...args] = [...(await asUser(user)), ...command, ...options];
  const env = { PATH: SERVICE_PATH, ...variables };
  const child = spawn(program, [...args, '--dry-run', '-l'], { cwd: '/', env, stdio: 'inherit' });
  const [exitCode] = await once(child, 'exit');
  if (exitCode === 0) return;
  const origin =
    options.length === 0
      ? ''
      : ` The options ${options.join(' ')} are from ${OPTION_FILES.join(' or ')}; remove there what okapi vip does not know.`;
  throw new CommandError(
    `nothing was changed: okapi vip could not start as ${user ?? 'root'}; correct what is named above.${origin}`,
  );
}

/** Returns the words that run a program with the groups and capabilities that the unit gives. */
async function asUser(user: string | null): Promise<readonly string[]> {
  if (user === null) return [];
  const { uid, gid } = await idsOf(user);
  const capabilities = '+net_admin,+net_raw';
  return [
    'setpriv',
    `--reuid=${uid}`,
    `--regid=${gid}`,
    '--init-groups',
    '--no-new-privs',
    `--inh-caps=${capabilities}`,
    `--ambient-caps=${capabilities}`,
    // setpriv itself still has root's rights when it opens the program.
    'env',
  ];
}
