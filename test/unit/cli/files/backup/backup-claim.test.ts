import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Target } from '../../../../../cli/command/context.ts';
import type { DiskPorts } from '../../../../../cli/command/disk-ports.ts';
import { claimFrom } from '../../../../../cli/files/backup/backup-claim.ts';
import type { BackupArguments } from '../../../../../cli/files/backup/backup-text.ts';
import type { DataSource } from '../../../../../cli/files/data-source.ts';
import { parseOkapi } from '../../../../support/tool-run.ts';

async function claimOf(line: string, from: object, variable?: string) {
  const { args } = await parseOkapi(line.split(' '));
  const ports = {
    hostName: 'ZK1',
    machine: { absolutePath: (path: string) => path.replace(/^(?!\/)/, '/cwd/') },
    environmentVariable: (name: string) => (name === 'OKAPI_BACKUP_OWNER' ? variable : undefined),
  };
  return claimFrom(args as BackupArguments, from as DataSource | Target, ports as DiskPorts);
}

test('the names of a source mean the same on every machine', async () => {
  const cases: readonly [line: string, from: object, names: string][] = [
    ['backup s3://b', { connectString: 'zk3,ZK2:2281/app' }, 'zk2:2281,zk3:2181'],
    ['backup s3://b', { connectString: 'zk=10.0.0.1:2181,zk=10.0.0.2:2181' }, 'zk:2181'],
    ['backup s3://b', { connectString: '127.0.0.1:2182,[::1]:2183' }, 'zk1:2182,zk1:2183'],
    ['backup s3://b', { connectString: null }, 'zk1:2181'],
    ['backup data/version-2 /b', { dataDir: 'data', config: null }, 'zk1:/cwd/data'],
    ['backup zoo.cfg /b', { dataDir: '/data', config: {} }, 'zk1:/cwd/zoo.cfg,zk1:/data'],
  ];
  for (const [line, from, names] of cases) {
    assert.equal((await claimOf(line, from, ' ')).names.join(), names);
    assert.deepEqual((await claimOf(line, from, 'prod')).names, ['prod']);
  }
});

test('--take-over needs a zxid', async () => {
  const from = { connectString: 'zk' };
  const { takeOverAt } = await claimOf('backup s3://b --take-over 0x10000000a', from);
  assert.deepEqual(takeOverAt, { hi: 1, lo: 10 });
  await assert.rejects(claimOf('backup s3://b --take-over yes', from), /--take-over yes.*zxid/);
});
