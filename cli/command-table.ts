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

/** All commands of `okapi`. */
export const COMMAND_TABLE: CommandTable = {
  sections: [
    {
      title: 'Run a server',
      topic: 'ensemble',
      commands: [
        row('server', 'run a server in the foreground', () => import('./run/io/server-command.ts')),
        row(
          'start',
          'start a server in the background',
          () => import('./run/control/io/run-control.ts'),
          SIGNALS,
        ),
        row(
          'stop',
          'stop it, and wait until it has ended',
          () => import('./run/control/io/run-control.ts'),
          SIGNALS,
        ),
        row(
          'restart',
          'stop a server and start it again',
          () => import('./run/control/io/run-control.ts'),
          SIGNALS,
        ),
        row(
          'start-foreground',
          'like server, for scripts of zkServer.sh',
          () => import('./run/control/io/run-control.ts'),
        ),
        row(
          'service install',
          'install a server as a service of systemd',
          () => import('./run/service/io/run-service.ts'),
          INSTALLATION,
        ),
        row(
          'service uninstall',
          'remove such a service',
          () => import('./run/service/io/run-service.ts'),
          SYSTEMD,
        ),
        row(
          'service check',
          'find another server that is in its way',
          () => import('./run/service/io/run-service.ts'),
          SYSTEMD,
        ),
        row(
          'status',
          'show whether a server, or a whole ensemble, serves clients',
          () => import('./ensemble/status/io/run-status.ts'),
        ),
        row(
          'log-level',
          'show or change the level of a server’s log',
          () => import('./ensemble/maintenance/log-level.ts'),
        ),
        row(
          'doctor',
          'check a configuration and its data before a start',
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
          summary: 'a prompt for these commands; runs scripts for zkCli',
          load: async () =>
            (await import('./data/shell/io/run-shell.ts')).shellCommand(
              COMMAND_TABLE,
              systemContext,
            ),
        },
        row('ls', 'list the children of a znode', () => import('./data/node/ls.ts')),
        row('tree', 'draw a subtree', () => import('./data/node/tree.ts')),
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
          'compare two subtrees, ensembles or moments',
          () => import('./data/node/diff.ts'),
        ),
        row('export', 'print a subtree as lines of JSON', () => import('./data/node/export.ts')),
        row('set', 'replace the data of a znode', () => import('./data/write/set.ts')),
        row('create', 'create a znode', () => import('./data/write/create.ts')),
        row(
          'rm',
          'delete znodes; counts and asks before a subtree',
          () => import('./data/write/rm.ts'),
        ),
        row(
          'edit',
          'change the data of a znode in an editor',
          () => import('./data/write/io/edit.ts'),
        ),
        row('cp', 'copy znodes, also to another ensemble', () => import('./data/write/cp.ts')),
        row('mv', 'move a subtree, also to another ensemble', () => import('./data/write/mv.ts')),
        row('import', 'create the znodes of an export', () => import('./data/write/io/import.ts')),
        row('watch', 'print changes as they happen', () => import('./data/write/io/watch.ts')),
        row(
          'wait',
          'wait until a znode exists, is gone or changes',
          () => import('./data/write/io/wait.ts'),
        ),
        row('acl', 'print or replace the ACLs of znodes', () => import('./data/write/acl.ts')),
        row('quota', 'show the quotas of subtrees', () => import('./data/write/quota.ts')),
        row(
          'quota set',
          'limit the znodes or bytes of a subtree',
          () => import('./data/write/quota.ts'),
        ),
        row('quota delete', 'remove such limits', () => import('./data/write/quota.ts')),
        row('delete', 'delete a znode, or a whole subtree', () => import('./data/write/rm.ts')),
        row(
          'auth explain',
          'show what a client may do with a znode, and why',
          () => import('./ensemble/auth/auth-explain.ts'),
        ),
      ],
    },
    {
      title: 'Go back in time',
      topic: 'data',
      isAboutData: true,
      commands: [
        row(
          'history',
          'show who changed a znode, when, and how',
          () => import('./data/timeline/history.ts'),
        ),
        row(
          'undo',
          'take back a change, or all changes since a time',
          () => import('./data/timeline/undo.ts'),
        ),
      ],
    },
    {
      title: 'See what clients do',
      topic: 'data',
      isAboutData: true,
      commands: [
        row(
          'top',
          'show live rates, and the busiest paths and clients',
          () => import('./ensemble/activity/io/top.ts'),
        ),
        row(
          'clients',
          'list the sessions of all members',
          () => import('./ensemble/activity/clients.ts'),
        ),
        row(
          'blame',
          'show who holds a lock, waits, watches, or wrote last',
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
        row(
          'secure',
          'make certificates, token and configuration for an ensemble',
          () => import('./secure/io/run-secure.ts'),
        ),
        row(
          'secure add-member',
          'make the files of a further member',
          () => import('./secure/io/run-secure.ts'),
        ),
        row(
          'secure add-client',
          'make the files of a client',
          () => import('./secure/io/run-secure.ts'),
        ),
        row(
          'secure renew',
          'replace certificates before they expire',
          () => import('./secure/io/run-secure.ts'),
        ),
        row(
          'secure revoke',
          'revoke the certificates of a member or a client',
          () => import('./secure/io/run-secure.ts'),
        ),
      ],
    },
    {
      title: 'Maintain the servers of an ensemble',
      topic: 'ensemble',
      commands: [
        row(
          'handover',
          'let another server lead, without a lost request',
          () => import('./ensemble/maintenance/handover.ts'),
        ),
        row(
          'drain',
          'move the clients of a server to the others',
          () => import('./ensemble/maintenance/drain.ts'),
        ),
        row(
          'rebalance',
          'distribute the clients evenly over the servers',
          () => import('./ensemble/maintenance/rebalance.ts'),
        ),
      ],
    },
    {
      title: 'Change the members of an ensemble',
      topic: 'ensemble',
      commands: [
        row(
          'member list',
          'show the members, and how far behind they are',
          () => import('./ensemble/member/member-list.ts'),
        ),
        row(
          'member add',
          'add a server, with a vote as soon as it has all data',
          () => import('./ensemble/member/member-add.ts'),
        ),
        row(
          'member remove',
          'remove members, if the others have a quorum',
          () => import('./ensemble/member/member-remove.ts'),
        ),
        row(
          'member replace',
          'replace a member by a new server',
          () => import('./ensemble/member/member-replace.ts'),
        ),
        row(
          'member promote',
          'give an observer a vote',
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
          'back up a server to a folder or to S3',
          () => import('./files/backup/backup.ts'),
        ),
        row(
          'restore',
          'write a data directory as it was at a transaction or time',
          () => import('./files/backup/restore.ts'),
        ),
        row(
          'recover',
          'form a new ensemble when the quorum is lost for good',
          () => import('./ensemble/recover/recover.ts'),
        ),
      ],
    },
    {
      title: 'Examine files of a server',
      topic: 'files',
      commands: [
        row(
          'snapshot summary',
          'show what a snapshot contains, and what is large in it',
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
          'write a data directory that Apache ZooKeeper starts on',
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
          'check that a log is undamaged',
          () => import('./files/txnlog/txnlog-verify.ts'),
        ),
        row(
          'txnlog chop',
          'write a copy of a log that ends at a zxid',
          () => import('./files/txnlog/txnlog-chop.ts'),
        ),
      ],
    },
    {
      title: 'Virtual addresses, from keepalived’s configuration',
      topic: 'vip',
      hasKeepalivedOptions: true,
      commands: [
        row(
          'vip',
          'hold virtual addresses, as keepalived does',
          () => import('./vip/io/run-vip.ts'),
          { ...NETWORK, exceptWith: 't' },
        ),
        row(
          'vip lint',
          'check a keepalived.conf, and who would hold each address',
          () => import('./vip/lint.ts'),
        ),
        row(
          'vip status',
          'who holds each address, and the state of all machines',
          () => import('./vip/status.ts'),
        ),
        row(
          'vip history',
          'the last changes of all machines, and their reasons',
          () => import('./vip/history.ts'),
        ),
        row('vip move', 'move addresses to another machine', () => import('./vip/move.ts')),
        row(
          'vip password',
          'admit machines again after a restart with a new auth_pass',
          () => import('./vip/password.ts'),
        ),
        row(
          'vip install',
          'install it as a service of systemd, in place of keepalived',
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
          'print an ensemble for two machines and a small third one',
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
          'measure a ZooKeeper server under load, or compare two',
          () => import('./bench/io/run-bench.ts'),
        ),
        row(
          'completion',
          'print a script that completes commands in a shell',
          () => import('./command/completion/io/completion.ts'),
        ),
        row('version', 'print the version', () => import('./command/io/version-command.ts')),
        row(
          'container-start',
          'start a server from the variables of a container',
          () => import('./run/container/io/container-process.ts'),
          IMAGE,
        ),
      ],
    },
  ],
  overview: [
    [['ls', 'tree', 'get', 'stat'], 'read znodes, of any ZooKeeper server'],
    [['find', 'grep', 'du', 'diff'], 'search, measure and compare subtrees'],
    [['set', 'create', 'edit', 'rm'], 'change znodes'],
    [['cp', 'mv', 'export', 'import'], 'copy subtrees, also between ensembles'],
    [['watch', 'wait', 'acl', 'quota'], 'follow changes; set rights and limits'],
    [['history', 'undo'], 'see who changed a znode, and take it back'],
    [['top', 'clients', 'blame'], 'see the load, the clients, and who holds a lock'],
    [['shell'], 'a prompt for all these; runs scripts for zkCli'],
    [['console'], 'the same in a browser'],
    [['status'], 'show whether a server or an ensemble is healthy'],
    [['server', 'doctor'], 'run a server; check its configuration'],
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
