import { UNIT_MARK } from './systemd-unit.ts';
import { unitCommand, withoutSpecifiers } from './unit-words.ts';

/** Exit code of a configuration or a machine with which another start would fail, too. */
const CANNOT_START = 2;

/** Files with keepalived's options. A variable in the second file overrides the first file. */
export const OPTION_FILES: readonly string[] = [
  '/etc/default/keepalived',
  '/etc/sysconfig/keepalived',
];

/** Variables of {@link OPTION_FILES} whose words are appended to the agent's command line. */
export const OPTION_VARIABLES: readonly string[] = ['KEEPALIVED_OPTIONS', 'DAEMON_ARGS'];

/** Environment variable with the path of the socket on which the agent reports its start. */
export const START_SOCKET_VARIABLE = 'OKAPI_VIP_START_SOCKET';

/** What `okapi vip install` adds to the unit. */
export type Installation = {
  readonly name: string;
  /** Whether keepalived.service stands for this unit, see {@link keepalivedDropIn}. */
  readonly isLinked: boolean;
  /** Digest of what the agent reads only at its start. If it changes, the unit is restarted. */
  readonly digest: string;
};

/**
 * Returns the unit of systemd that runs `okapi vip`. It takes the options that the service files of
 * keepalived take, and the place of keepalived.
 *
 * @param command program with its arguments; paths are absolute
 * @param user null for root, which can run scripts as other users
 * @param installation null for a unit that is installed by hand, without the drop-in
 */
export function vipUnit(
  command: readonly string[],
  user: string | null,
  installation: Installation | null = null,
): string {
  const account = user === null ? '' : `User=${withoutSpecifiers(user)}\nNoNewPrivileges=yes\n`;
  return `${UNIT_MARK}
[Unit]
Description=Okapi virtual addresses
Wants=network-online.target
After=network-online.target okapi.service
${keepalivedLines(installation)}StartLimitIntervalSec=0

[Service]
Type=exec
${OPTION_FILES.map((file) => `EnvironmentFile=-${file}`).join('\n')}
ExecStart=${unitCommand(command)} ${OPTION_VARIABLES.map((name) => `$${name}`).join(' ')}
ExecReload=/bin/kill -HUP $MAINPID
${account}AmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW
${installation === null ? '' : installationLines(installation)}SyslogIdentifier=Keepalived_vrrp
# At once: a process that returns within its lease keeps the addresses. After SIGTERM it stays
# stopped, as keepalived does.
Restart=on-failure
RestartForceExitStatus=SIGHUP SIGPIPE
RestartSec=500ms
RestartPreventExitStatus=${CANNOT_START}
# Only the process itself: it hands the addresses over, with the programs that it has started.
KillMode=mixed
TimeoutStopSec=30

# A high priority, which scripts do not inherit. Not real time: the main thread of Node.js spins
# while it waits for other threads.
Nice=-15
CPUSchedulingPolicy=other
CPUSchedulingResetOnFork=yes
CPUWeight=1000

[Install]
WantedBy=multi-user.target
`;
}

/**
 * Returns the drop-in with which keepalived.service runs no keepalived, and stands for the unit
 * `name`. It is no alias, because `systemctl disable keepalived` would then disable that unit.
 *
 * Its process only lasts as long as the agent, so that `systemctl is-active keepalived` is true.
 * `BindsTo=` cannot do that: after a crash, its stop job would cancel the agent's restart.
 */
export function keepalivedDropIn(name: string): string {
  const mainPid = `systemctl show --property=MainPID --value ${name}.service`;
  return `${UNIT_MARK}
# To get keepalived back: okapi service uninstall --name ${name}
[Unit]
Description=keepalived, replaced by ${name}.service
Requires=${name}.service
After=${name}.service
PropagatesReloadTo=${name}.service
ConditionFileNotEmpty=

[Service]
Type=simple
RemainAfterExit=no
Restart=no
PIDFile=
WatchdogSec=0
KillMode=control-group
ExecStartPre=
ExecStart=
ExecStart=/bin/sh -c 'pid=$$(${mainPid}); [ "$$pid" = 0 ] || exec tail --pid="$$pid" -f /dev/null'
ExecStartPost=
ExecReload=
ExecReload=/bin/true
ExecStop=
ExecStopPost=
`;
}

/** Returns the path of the socket on which the agent of a unit reports its start. */
export function startSocketPath(name: string): string {
  return `/run/${runtimeDirectory(name)}/start`;
}

function runtimeDirectory(name: string): string {
  // The path of a socket has at most 107 bytes.
  return `okapi-vip-units/${name.slice(0, 70)}`;
}

function keepalivedLines(installation: Installation | null): string {
  if (installation === null) {
    return `# okapi vip install writes PartOf= and Wants= here, and a drop-in for keepalived.service.
Conflicts=keepalived.service
`;
  }
  return installation.isLinked ? 'PartOf=keepalived.service\nWants=keepalived.service\n' : '';
}

function installationLines({ name, digest }: Installation): string {
  return `# Digest of the program and its options: ${digest}
RuntimeDirectory=${runtimeDirectory(name)}
RuntimeDirectoryMode=0700
Environment=${START_SOCKET_VARIABLE}=${startSocketPath(name)}
`;
}
