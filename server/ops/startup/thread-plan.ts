import type { Config } from '../../../config/config-type.ts';
import { isWitness } from '../../../config/read-witnesses.ts';
import type { ProcessResources } from './process-resources.ts';

/** How many socket threads a server starts, for all its client ports together. */
export type ThreadPlan = {
  readonly count: number;
  /** Whether the threads answer reads from the memory of the tree. */
  readonly answersReads: boolean;
  /** The setting and the facts that lead to this plan, for operators. */
  readonly reason: string;
};

type Bound = Omit<ThreadPlan, 'answersReads'>;

/** Memory of an idle socket thread. */
export const IDLE_THREAD_BYTES: number = 14 << 20;

/**
 * By the CPU time for each request, four threads fill the main thread if a tenth of the requests
 * are writes. Each further thread must be woken separately.
 */
const MAX_AUTO_COUNT = 4;
/** The main thread, the log and the garbage collectors can keep two processors busy. */
const MIN_PROCESSORS = 3;
/** Memory for which `auto` starts one thread, which takes a tenth of it under load. */
const MEMORY_PER_THREAD_BYTES = 512 << 20;
/** Below this limit, socket threads could take the place of the thread for checkpoints. */
const MIN_TASK_LIMIT = 64;
/** A thread takes seven files from the reserve that a server keeps from its clients. */
const MIN_OPEN_FILES = 1024;

/** Reads of the tree rely on the order of memory accesses, which was tested only here. */
const TESTED_ARCHITECTURE = 'x64';

const SHARING = 'several threads need Linux and Node.js 22.12 or later, except 23.0';

/** Decides how many socket threads a server starts. */
export function planThreads(config: Config, resources: ProcessResources): ThreadPlan {
  const { socketThreads } = config;
  if (socketThreads === 'auto') {
    const { count, reason } = planAuto(config, resources);
    const { architecture } = resources;
    const answersReads = count > 0 && architecture === TESTED_ARCHITECTURE;
    const remark =
      count === 0 || answersReads ? '' : `; on ${architecture}, the main thread answers all reads`;
    return { count, answersReads, reason: `socketThreads=auto: ${reason}${remark}` };
  }
  const reason = `socketThreads=${socketThreads}`;
  const answersReads = socketThreads > 0;
  if (socketThreads <= 1 || resources.canSharePort) {
    return { count: socketThreads, answersReads, reason };
  }
  const remedy = 'use these, or set socketThreads=auto';
  return { count: 1, answersReads, reason: `${reason}: ${SHARING}; ${remedy}` };
}

/** Returns the smallest of all bounds; of equal ones the first. */
function planAuto(config: Config, resources: ProcessResources): Bound {
  if (isWitness(config)) return { count: 0, reason: 'a witness has no clients' };
  const { processorCount, cpuQuota, memoryBytes, taskLimit, openFileLimit } = resources;
  const processors =
    cpuQuota < processorCount + 1
      ? `a CPU quota of ${Number(cpuQuota.toFixed(3))}`
      : `${processorCount} available processor${processorCount === 1 ? '' : 's'}`;
  const bounds: Bound[] = [
    { count: processorCount < MIN_PROCESSORS ? 0 : processorCount >> 1, reason: processors },
  ];
  const bound = (count: number, why: string): void => {
    bounds.push({ count, reason: `${processors}, but ${why}` });
  };
  bound(MAX_AUTO_COUNT, `at most ${MAX_AUTO_COUNT} threads`);
  bound(
    Math.floor(memoryBytes / MEMORY_PER_THREAD_BYTES),
    `${Math.floor(memoryBytes / 2 ** 20)} MiB of memory`,
  );
  if (taskLimit < MIN_TASK_LIMIT) bound(0, `a limit of ${taskLimit} tasks`);
  if (openFileLimit < MIN_OPEN_FILES) bound(0, `a limit of ${openFileLimit} open files`);
  if (resources.hasAddressLimit) bound(0, 'a limit of virtual memory (ulimit -v or -d)');
  if (!resources.canSharePort) bound(1, SHARING);
  return bounds.reduce((least, next) => (next.count < least.count ? next : least));
}
