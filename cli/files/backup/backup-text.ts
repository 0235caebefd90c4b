import type { Arguments, Declaration } from '../../command/command.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { DATA_SOURCE_WORD } from '../data-source.ts';
import { OWNER_VARIABLE } from './backup-claim.ts';

export const backupText = {
  name: 'backup',
  description:
    'Makes an incremental backup to a directory or S3: snapshots, and all transactions since the ' +
    'last run. If the server is empty, behind, or in another ensemble, the backup is left ' +
    'unchanged.\n\n' +
    'The source is the data directory of an Okapi or Apache ZooKeeper server or, with --server, ' +
    `a running Okapi ensemble. ${NEEDS_AUTHORIZATION.replace('It', 'That')} A run fails if it ` +
    'cannot confirm that the source has all committed transactions, as when a member is stopped ' +
    'or cut off.\n\n' +
    'A backup belongs to the deployment that it was made from: the addresses of its servers, or ' +
    `the host and path of its data, unless $${OWNER_VARIABLE} names it. Any other needs ` +
    '--take-over.\n\n' +
    'S3 is configured by the standard AWS environment variables and profiles.',
  operands: {
    data: {
      describe: `${DATA_SOURCE_WORD}; with --server or --verify, the backup directory or URL`,
    },
    directory: {
      describe: 'the backup directory, created if missing, or s3://bucket/prefix',
      required: false,
    },
  },
  options: {
    keep: {
      value: 'count',
      isCount: true,
      describe:
        'keep only this many of the newest snapshots, and all transactions after the oldest of ' +
        'them',
    },
    'keep-days': {
      value: 'days',
      isCount: true,
      describe: 'keep only the files needed to restore to any point within this many days',
    },
    every: {
      value: 'seconds',
      isCount: true,
      describe: 'repeat the backup at this interval, until SIGTERM or Ctrl-C',
    },
    'log-dir': {
      value: 'directory',
      describe: 'the dataLogDir, if <data> is a data directory with its logs elsewhere',
    },
    'allow-stale': {
      describe:
        "succeed even if <data> may lack committed transactions, as that of a stopped server; such a run does not renew the backup's age",
    },
    verify: {
      describe: 'check all files of a backup and restore it in memory, without copying anything',
    },
    'snapshots-only': {
      describe: 'with --server: store one snapshot per run, and no transactions',
    },
    'max-age': {
      value: 'seconds',
      isCount: true,
      describe:
        'age at which metrics report the backup as stale, or 0 for never; default: unchanged, or with --every, three intervals and at least 60',
    },
    'metrics-file': {
      value: 'file',
      describe: 'also write these metrics to a file, for the node_exporter textfile collector',
    },
    'take-over': {
      value: 'zxid',
      describe:
        'take the backup from another deployment, or take it back, if it still ends at this zxid; the refusal prints the zxid',
    },
    ...SERVER_OPTIONS,
  },
  examples: [
    ['backup /etc/zookeeper/conf/zoo.cfg /backup/zk1 --keep-days 14', 'for cron'],
    ['backup -s zk1,zk2,zk3 s3://bucket/prod --every 5', 'as a service, off-site'],
    ['backup --verify /backup/zk1', 'check a backup'],
  ],
} as const satisfies Declaration;

export type BackupArguments = Arguments<typeof backupText>;
