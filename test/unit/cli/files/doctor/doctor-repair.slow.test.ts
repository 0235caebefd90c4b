import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { encodeRepairRecord } from '../../../../../storage/metadata/repair-record.ts';
import { freePort } from '../../../../support/free-port.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { apacheData, examine, writeConfig } from './doctor-fixtures.ts';

const dir = await makeTempDir('doctor-repair');
after(() => dir.remove());

const MEMBER = ['initLimit=5', 'syncLimit=2'];
for (const id of [1, 2, 3]) {
  MEMBER.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
}
const REPAIR = { atMs: Date.now(), problem: 'earlier damage' };
const NO_FILES = { 'snapshot.0': null, 'snapshot.45': null, 'log.1': null };

type Case = {
  readonly lines?: readonly string[];
  /** New content; null removes the file. */
  readonly files: Readonly<Record<string, string | Buffer | null>>;
  readonly starts: boolean;
  readonly says: RegExp;
};

const CASES: Readonly<Record<string, Case>> = {
  'repairs files that do not load': {
    files: { 'snapshot.45': 'garbage', 'log.1': null },
    starts: true,
    says: /^error +repair: the data is damaged: .*snapshot\.45.*; .*repairs itself from a quorum/m,
  },
  'repairs missing files': { files: NO_FILES, starts: true, says: /repair: .* are missing/ },
  'repairs an epoch': { files: { currentEpoch: 'x' }, starts: true, says: /repair: .*currentEp/ },
  'continues a repair': {
    files: { repairs: encodeRepairRecord({ pending: 'a log was cut', done: [] }) },
    starts: true,
    says: /repair: a repair is pending: a log was cut/,
  },
  'stops after repeated damage': {
    files: {
      ...NO_FILES,
      repairs: encodeRepairRecord({ pending: null, done: [REPAIR, REPAIR, REPAIR] }),
    },
    starts: false,
    says: /^error .*the disk is probably failing/m,
  },
  'refuses damage without selfRepair': {
    lines: [...MEMBER, 'selfRepair=false'],
    files: { 'replaced-by': '{' },
    starts: false,
    says: /^error .*replaced-by: cannot complete/m,
  },
  'refuses damage if it is standalone': {
    lines: [],
    files: { 'replaced-by': '{' },
    starts: false,
    says: /^error .*replaced-by: cannot complete.*; restore a backup/m,
  },
};

for (const [name, { lines = MEMBER, files, starts, says }] of Object.entries(CASES)) {
  test(`okapi doctor predicts that a server ${name}`, async () => {
    const data = path.join(dir.path, name.replaceAll(' ', '-'), 'data');
    await apacheData(data);
    await writeFile(path.join(data, 'myid'), '1');
    for (const [file, content] of Object.entries({
      acceptedEpoch: '1',
      currentEpoch: '1',
      ...files,
    })) {
      const at = path.join(data, 'version-2', file);
      await (content === null ? rm(at) : writeFile(at, content));
    }
    const found = await examine(await writeConfig(`${data}.cfg`, data, lines), data);
    const text = found.lines.join('\n');
    assert.match(text, says);
    assert.doesNotMatch(text, /so a member does not start|starts with an empty tree/);
    assert.equal(found.total['starts'], starts, text);
    assert.equal(found.exitCode, name === 'continues a repair' ? 0 : 1, text);
  });
}
