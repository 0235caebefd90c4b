import { unitCommand, unitWord, withoutSpecifiers } from './unit-words.ts';

/** What the unit of a server depends on. Paths are absolute. */
export type UnitFacts = {
  /** Program with its arguments. */
  readonly command: readonly string[];
  readonly user: string;
  /** Directories that the server writes to. They exist. */
  readonly dataDirectories: readonly string[];
  /** Directory to which paths in zoo.cfg are relative; null if they are absolute. */
  readonly workingDirectory: string | null;
};

/** First line of the units that `okapi service` writes, and may replace and remove. */
export const UNIT_MARK = '# Written by okapi service install.';

/** Exit code of an invalid configuration, with which another start would fail, too. */
const INVALID_CONFIGURATION = 2;

/** Returns the unit of systemd that runs a server. */
export function systemdUnit(facts: UnitFacts): string {
  const { command, user, dataDirectories, workingDirectory } = facts;
  const directories = dataDirectories.map(unitWord).join(' ');
  const paths = [...command, ...dataDirectories];
  const isTemporary = paths.some((path) => /^\/(var\/)?tmp\//.test(path));
  return `${UNIT_MARK}
[Unit]
Description=Okapi coordination server
Wants=network-online.target
After=network-online.target
RequiresMountsFor=${directories}
StartLimitIntervalSec=0

[Service]
Type=notify
# The program systemd-notify sends the messages of the server.
NotifyAccess=all
ExecStart=${unitCommand(command)}
# The check makes systemctl reload fail if the server would refuse the file.
ExecReload=${unitCommand(command)} --check
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
User=${withoutSpecifiers(user)}
${workingDirectory === null ? '' : `WorkingDirectory=${withoutSpecifiers(workingDirectory)}\n`}Restart=on-failure
RestartSec=5
RestartPreventExitStatus=${INVALID_CONFIGURATION}
# The server extends this limit while it loads its data.
TimeoutStartSec=120
LimitNOFILE=65536

ProtectSystem=strict
ReadWritePaths=${directories}
ProtectHome=read-only
${isTemporary ? '' : 'PrivateTmp=yes\n'}PrivateDevices=yes
ProtectControlGroups=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
NoNewPrivileges=yes
RestrictSUIDSGID=yes
LockPersonality=yes

[Install]
WantedBy=multi-user.target
`;
}
