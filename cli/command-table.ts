import type { Command, CommandEntry, CommandTable, SystemNeed } from './command/command.ts';
import { systemContext } from './system-context.ts';

const SIGNALS: SystemNeed = {
  system: 'POSIX',
  feature: 'POSIX signals',
  remedy: 'run okapi server in a terminal of its own, and stop it with Ctrl-C',
};
const PROCESS_GROUPS: SystemNeed = {
  system: 'POSIX',
  feature: 'POSIX process groups to end the job',
  remedy: 'run it in WSL, or use Lock of okapi/recipes',
};
const IMAGE: SystemNeed = {
  system: 'POSIX',
  feature: 'the directories of a container image',
  remedy: 'use okapi server',
};
const SYSTEMD: SystemNeed = { system: 'Linux', feature: 'systemd', remedy: 'run it on Linux' };
const INSTALLATION: SystemNeed = { ...SYSTEMD, exceptWith: 'print' };
const NETWORK: SystemNeed = {
  system: 'Linux',
  feature: 'iproute2 and nftables',
  remedy: 'run it on Linux',
};

// Modules that have several commands.
const control = () => import('./run/control/io/run-control.ts');
const service = () => import('./run/service/io/run-service.ts');
const secure = () => import('./secure/io/run-secure.ts');
const quota = () => import('./data/write/quota.ts');

/** All commands of `okapi`. */
export const COMMAND_TABLE: CommandTable = {
  sections: [
    {
      title: 'Run a server',
      topic: 'ensemble',
      commands: [
        row('server', 'run a server in the foreground', () => import('./run/io/server-command.ts')),
        row('start', 'start a server in the background', control, SIGNALS),
        row('stop', 'stop a server and wait for it to exit', control, SIGNALS),
        row('restart', 'stop a server and start it again', control, SIGNALS),
        row('start-foreground', 'like server, for scripts that use zkServer.sh', control),
        row('service install', 'install a server as a systemd service', service, INSTALLATION),
        row('service uninstall', 'remove the systemd service', service, SYSTEMD),
        row('service check', 'check for a conflicting server', service, SYSTEMD),
        row(
          'status',
          'show whether a server or ensemble is serving clients',
          () => import('./ensemble/status/io/run-status.ts'),
        ),
        row(
          'log-level',
          'show or change a server’s log level',
          () => import('./ensemble/maintenance/log-level.ts'),
        ),
        row(
          'doctor',
          'check a configuration and its data before startup',
          () => import('./files/doctor/doctor.ts'),
        ),
      ],
    },
    {
      title: 'Read and write znodes of any ZooKeeper server',
      topic: 'data',
      isAboutData: true,
      commands: [
        {
          name: 'shell',
          summary: 'interactive shell; also runs zkCli scripts',
          load: async () =>
            (await import('./data/shell/io/run-shell.ts')).shellCommand(
              COMMAND_TABLE,
              systemContext,
            ),
        },
        row('ls', 'list the children of a znode', () => import('./data/node/ls.ts')),
        row('tree', 'print a subtree as a tree', () => import('./data/node/tree.ts')),
        {
          ...row('get', 'print the data of a znode', () => import('./data/node/get.ts')),
          aliases: ['cat'],
        },
        row(
          'stat',
          'print versions, times and ACL of a znode',
          () => import('./data/node/stat.ts'),
        ),
        row('find', 'search znodes by name, size or time', () => import('./data/node/find.ts')),
        row('grep', 'search the data of znodes', () => import('./data/node/grep.ts')),
        row('du', 'show which subtrees are large', () => import('./data/node/du.ts')),
        row(
          'diff',
          'compare subtrees, ensembles or points in time',
          () => import('./data/node/diff.ts'),
        ),
        row('export', 'print a subtree as JSON Lines', () => import('./data/node/export.ts')),
        row('set', 'replace the data of a znode', () => import('./data/write/set.ts')),
        row('create', 'create a znode', () => import('./data/write/create.ts')),
        row(
          'rm',
          'delete znodes; prompts before deleting a subtree',
          () => import('./data/write/rm.ts'),
        ),
        row(
          'edit',
          'change the data of a znode in an editor',
          () => import('./data/write/io/edit.ts'),
        ),
        row('cp', 'copy znodes within or between ensembles', () => import('./data/write/cp.ts')),
        row('mv', 'move a subtree within or between ensembles', () => import('./data/write/mv.ts')),
        row(
          'import',
          'create znodes from an export file',
          () => import('./data/write/io/import.ts'),
        ),
        row('watch', 'print changes as they happen', () => import('./data/write/io/watch.ts')),
        row(
          'wait',
          'wait until a znode exists, is deleted or changes',
          () => import('./data/write/io/wait.ts'),
        ),
        row('acl', 'print or replace the ACLs of znodes', () => import('./data/write/acl.ts')),
        row('quota', 'show the quotas of subtrees', quota),
        row('quota set', 'limit the znodes or bytes of a subtree', quota),
        row('quota delete', 'remove quota limits', quota),
        row('delete', 'delete a znode, or a whole subtree', () => import('./data/write/rm.ts')),
        row(
          'auth explain',
          'show what a client may do with a znode, and why',
          () => import('./ensemble/auth/auth-explain.ts'),
        ),
      ],
    },
    {
      title: 'View and revert changes',
      topic: 'data',
      isAboutData: true,
      commands: [
        row(
          'history',
          'show who changed a znode, when, and how',
          () => import('./data/history/history.ts'),
        ),
        row(
          'undo',
          'revert a change, or all changes since a given time',
          () => import('./data/history/undo.ts'),
        ),
      ],
    },
    {
      title: 'Monitor clients',
      topic: 'data',
      isAboutData: true,
      commands: [
        row(
          'top',
          'show live rates, and the busiest subtrees and clients',
          () => import('./ensemble/activity/io/top.ts'),
        ),
        row(
          'clients',
          'list the sessions of all members',
          () => import('./ensemble/activity/clients.ts'),
        ),
        row('clients end', 'end sessions', () => import('./ensemble/activity/end-session.ts')),
        row(
          'blame',
          'show lock holders, waiters, watchers and the last writer',
          () => import('./ensemble/activity/blame.ts'),
        ),
      ],
    },
    {
      title: 'Coordinate scripts',
      topic: 'data',
      runsPrograms: true,
      commands: [
        row(
          'lock',
          'run a command while holding a lock',
          () => import('./data/lock/io/lock.ts'),
          PROCESS_GROUPS,
        ),
      ],
    },
    {
      title: 'Use a browser',
      topic: 'data',
      commands: [
        row(
          'console',
          'open the web console, for any ZooKeeper server',
          () => import('./data/console/io/console-command.ts'),
        ),
      ],
    },
    {
      title: 'Secure an ensemble with TLS',
      topic: 'ensemble',
      commands: [
        row('secure', 'generate certificates, a token and configuration files', secure),
        row('secure add-member', 'generate the files for an additional member', secure),
        row('secure add-client', 'generate the files for a client', secure),
        row('secure renew', 'rotate certificates before they expire', secure),
        row('secure revoke', 'revoke the certificates of a member or a client', secure),
      ],
    },
    {
      title: 'Maintain the servers of an ensemble',
      topic: 'ensemble',
      commands: [
        row(
          'handover',
          'transfer leadership without losing requests',
          () => import('./ensemble/maintenance/handover.ts'),
        ),
        row(
          'drain',
          'move a server’s clients to the other members',
          () => import('./ensemble/maintenance/drain.ts'),
        ),
        row(
          'rebalance',
          'distribute clients evenly across the servers',
          () => import('./ensemble/maintenance/rebalance.ts'),
        ),
        row(
          'token',
          'print the admin token of the server on this machine',
          () => import('./ensemble/maintenance/io/token.ts'),
        ),
      ],
    },
    {
      title: 'Change the members of an ensemble',
      topic: 'ensemble',
      commands: [
        row(
          'member list',
          'list the members and their replication lag',
          () => import('./ensemble/member/member-list.ts'),
        ),
        row(
          'member add',
          'add a server, which votes once it has caught up',
          () => import('./ensemble/member/member-add.ts'),
        ),
        row(
          'member remove',
          'remove members, if the others have a quorum',
          () => import('./ensemble/member/member-remove.ts'),
        ),
        row(
          'member replace',
          'replace a member with a new server',
          () => import('./ensemble/member/member-replace.ts'),
        ),
        row(
          'member promote',
          'promote an observer to a voter',
          () => import('./ensemble/member/member-promote.ts'),
        ),
      ],
    },
    {
      title: 'Back up, restore and recover',
      topic: 'files',
      commands: [
        row(
          'backup',
          'back up a server to a directory or S3',
          () => import('./files/backup/backup.ts'),
        ),
        row(
          'restore',
          'restore a data directory to a transaction or time',
          () => import('./files/backup/restore.ts'),
        ),
        row(
          'recover',
          'form a new ensemble after permanent quorum loss',
          () => import('./ensemble/recover/recover.ts'),
        ),
      ],
    },
    {
      title: 'Inspect snapshots and transaction logs',
      topic: 'files',
      commands: [
        row(
          'snapshot summary',
          'summarize a snapshot’s contents and space usage',
          () => import('./files/snapshot/snapshot-summary.ts'),
        ),
        row(
          'snapshot dump',
          'print the znodes and sessions of a snapshot',
          () => import('./files/snapshot/snapshot-dump.ts'),
        ),
        row(
          'snapshot compare',
          'print the differences between two snapshots',
          () => import('./files/snapshot/snapshot-compare.ts'),
        ),
        row(
          'snapshot export',
          'write a data directory for Apache ZooKeeper',
          () => import('./files/snapshot/snapshot-export.ts'),
        ),
        row(
          'snapshot save',
          'copy the state of a running server over the network',
          () => import('./files/snapshot/snapshot-save.ts'),
        ),
        row(
          'txnlog dump',
          'print the transactions of a log',
          () => import('./files/txnlog/txnlog-dump.ts'),
        ),
        row(
          'txnlog verify',
          'check a log for corruption',
          () => import('./files/txnlog/txnlog-verify.ts'),
        ),
        row(
          'txnlog chop',
          'write a copy of a log, truncated after a zxid',
          () => import('./files/txnlog/txnlog-chop.ts'),
        ),
      ],
    },
    {
      title: 'Manage virtual IPs with a keepalived configuration',
      topic: 'vip',
      hasKeepalivedOptions: true,
      commands: [
        row('vip', 'hold virtual IPs, as keepalived does', () => import('./vip/io/run-vip.ts'), {
          ...NETWORK,
          exceptWith: 't',
        }),
        row(
          'vip lint',
          'check a keepalived.conf, and who would hold each address',
          () => import('./vip/lint.ts'),
        ),
        row(
          'vip status',
          'show address holders and the state of all machines',
          () => import('./vip/status.ts'),
        ),
        row(
          'vip history',
          'show recent state changes and their reasons',
          () => import('./vip/history.ts'),
        ),
        row('vip move', 'move addresses to another machine', () => import('./vip/move.ts')),
        row(
          'vip password',
          'restore access after a restart with a new auth_pass',
          () => import('./vip/password.ts'),
        ),
        row(
          'vip install',
          'install a systemd service that replaces keepalived',
          () => import('./vip/io/install-vip.ts'),
          INSTALLATION,
        ),
        row(
          'vip clean',
          'remove the addresses and rules of a killed okapi vip',
          () => import('./vip/io/clean-vip.ts'),
          NETWORK,
        ),
        row(
          'vip witness',
          'print the setup for two machines and a witness',
          () => import('./vip/witness.ts'),
        ),
      ],
    },
    {
      title: 'Other',
      topic: 'ensemble',
      commands: [
        row(
          'bench',
          'benchmark a ZooKeeper server, or compare two',
          () => import('./bench/io/run-bench.ts'),
        ),
        row(
          'completion',
          'print a shell completion script',
          () => import('./command/completion/io/completion.ts'),
        ),
        row('version', 'print the version', () => import('./command/io/version-command.ts')),
        row(
          'container-start',
          'start a server from a container’s environment',
          () => import('./run/container/io/container-process.ts'),
          IMAGE,
        ),
      ],
    },
  ],
  overview: [
    [['ls', 'tree', 'get', 'stat'], 'read znodes on any ZooKeeper server'],
    [['find', 'grep', 'du', 'diff'], 'search, measure and compare subtrees'],
    [['set', 'create', 'edit', 'rm'], 'change znodes'],
    [['cp', 'mv', 'export', 'import'], 'copy subtrees within or between ensembles'],
    [['watch', 'wait', 'acl', 'quota'], 'watch changes; set permissions and limits'],
    [['history', 'undo'], 'see who changed a znode, and revert it'],
    [['top', 'clients', 'blame'], 'see the load, the clients, and who holds a lock'],
    [['shell', 'console'], 'work in a shell like zkCli, or in a browser'],
    [['server', 'doctor'], 'run a server; check its configuration'],
    [['status', 'member'], 'check an ensemble’s health; change its members'],
    [['backup', 'restore'], 'back up a server; restore it to a point in time'],
    [['secure'], 'generate certificates and configuration for TLS'],
  ],
  examples: [
    ['server', 'run a server with data in ./data, on port 2181'],
    ['create /hello world', 'create a znode'],
    ['get /hello', 'print its data'],
  ],
};

/** @param load imports a module that exports the command with this name */
function row(
  name: string,
  summary: string,
  load: () => Promise<object>,
  needs?: SystemNeed,
): CommandEntry {
  const find = (exports: readonly Partial<Command>[]): Command => {
    const command = exports.find((it) => it.text?.name === name);
    if (command === undefined) throw new Error(`the module of okapi ${name} lacks the command`);
    return command as Command;
  };
  return {
    name,
    summary,
    load: async () => find(Object.values(await load())),
    ...(needs && { needs }),
  };
}
