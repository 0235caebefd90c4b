import assert from 'node:assert/strict';
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { int64ToHex } from '../../../../../protocol/int64.ts';
import { RecoveryError } from '../../../../../storage/recovery-error.ts';
import { Random } from '../../../../support/random.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { apacheData, start } from './doctor-fixtures.ts';

const dir = await makeTempDir('doctor-prediction');
after(() => dir.remove());

async function predictionOf(data: string): Promise<Readonly<Record<string, unknown>>> {
  const { out } = await runOkapiTool(['doctor', data, '--json']);
  return JSON.parse(out.at(-1)!);
}

/** Result of a start. */
async function outcomeOf(data: string): Promise<{ starts: boolean; zxid: string | null }> {
  try {
    const { lastZxid } = await start(data);
    return { starts: true, zxid: `0x${int64ToHex(lastZxid)}` };
  } catch (error) {
    assert.ok(error instanceof RecoveryError, String(error));
    return { starts: false, zxid: null };
  }
}

async function damage(random: Random, file: string): Promise<void> {
  const bytes = await readFile(file);
  switch (random.below(4)) {
    case 0:
      await rm(file);
      return;
    case 1:
      await writeFile(file, bytes.subarray(0, random.below(bytes.length)));
      return;
    case 2:
      bytes.fill(0, random.below(bytes.length));
      break;
    default:
      bytes[random.below(bytes.length)]! ^= 1 << random.below(8);
  }
  await writeFile(file, bytes);
}

test('okapi doctor predicts the result of a start when a file is damaged', async () => {
  const original = path.join(dir.path, 'original');
  await apacheData(original);
  const ours = path.join(dir.path, 'ours');
  await apacheData(ours);
  await start(ours, { withCheckpoint: true });
  const seen = { starts: 0, refused: 0 };
  for (let seed = 1; seed <= 24; seed++) {
    const random = Random.withState(seed);
    const data = path.join(dir.path, `seed-${seed}`);
    await cp(random.below(3) === 0 ? ours : original, data, { recursive: true });
    const files = ['snapshot.0', 'snapshot.45', 'log.1'];
    for (let count = 1 + random.below(3); count > 0; count--) {
      const [file] = files.splice(random.below(files.length), 1);
      await damage(random, path.join(data, 'version-2', file!));
    }
    const { starts, zxid } = await predictionOf(data);
    const outcome = await outcomeOf(data);
    assert.deepEqual({ starts, zxid }, outcome, `seed ${seed}`);
    if (outcome.starts) seen.starts++;
    else seen.refused++;
    await rm(data, { recursive: true });
  }
  assert.ok(seen.starts >= 3 && seen.refused >= 3, JSON.stringify(seen));
});
