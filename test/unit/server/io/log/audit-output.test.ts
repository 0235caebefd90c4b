import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { after, test } from 'node:test';
import { openAudit } from '../../../../../server/io/log/audit-output.ts';
import type { ServerLog } from '../../../../../server/io/log/log.ts';
import { StartError } from '../../../../../server/start-error.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';

const dir = await makeTempDir('audit-output');
after(() => dir.remove());

test('a server does not start if it cannot write its audit log', async () => {
  const directory = `${dir.path}/file`;
  await writeFile(directory, '');
  await assert.rejects(openAudit({ directory }, {} as ServerLog), (error) => {
    assert.ok(error instanceof StartError);
    assert.match(error.message, /^cannot write the audit log: .*; make log.dir writable/);
    return true;
  });
});
