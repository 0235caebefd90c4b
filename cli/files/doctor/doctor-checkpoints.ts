import type { DiskPorts } from '../../command/disk-ports.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';
import type { Diagnosis } from './diagnosis.ts';

/** Checks whether a server can make checkpoints. */
export async function examineCheckpoints(
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  const { snapDir } = dataDirectoriesOf(source);
  const refusal = await ports.machine.checkpointRefusal(snapDir);
  if (refusal === null) return;
  const { path, problem, remedy } = refusal;
  diagnosis.warn({
    topic: 'checkpoints',
    what: `${path}: checkpoints are unavailable: ${problem}; the server works without them, but starts more slowly`,
    remedy,
  });
}
