import { JVM_FLAG_VARIABLES } from '../../../config/flags/jvm-flags.ts';
import type { Variables } from './image-variables.ts';

const MIB = 1 << 20;
/**
 * Part of the container's memory for V8's heap. The server keeps znodes and watches outside of the
 * heap, which has only sessions, connections and garbage.
 */
const HEAP_PART = 1 / 4;
/** Part that the heap can have if a variable asks for more: the znodes need the other half. */
const MAX_HEAP_PART = 1 / 2;
/** With less, the garbage collector is constantly active. */
const MIN_HEAP_MIB = 64;
/** More would only delay garbage collections, and make them longer. */
const MAX_DEFAULT_MIB = 4096;

/**
 * Returns the limit of V8's heap in MiB. It is a part of the memory of the container, or what the
 * variables for the JVM say, which mean a heap with all znodes.
 *
 * @param limitBytes memory of the container, or of the machine
 */
export function heapMib(variables: Variables, limitBytes: number): number {
  const limitMib = limitBytes / MIB;
  const wanted = heapOfJvm(variables);
  const part =
    wanted === null
      ? Math.min(limitMib * HEAP_PART, MAX_DEFAULT_MIB)
      : Math.min(wanted, limitMib * MAX_HEAP_PART);
  return Math.floor(Math.max(part, MIN_HEAP_MIB));
}

const MIB_OF_UNIT: Readonly<Record<string, number>> = {
  '': 1 / MIB,
  k: 1 / 1024,
  m: 1,
  g: 1024,
  t: 1024 * 1024,
};

/** Returns the heap of the JVM in MiB; null if no variable sets it. */
function heapOfJvm(variables: Variables): number | null {
  const flags = JVM_FLAG_VARIABLES.map((name) => variables.get(name) ?? '').join(' ');
  // The JVM uses the last one.
  const [, size, unit = ''] =
    [...flags.matchAll(/(?:^|\s)-Xmx(\d+)([kmgt]?)(?=\s|$)/gi)].at(-1) ?? [];
  if (size !== undefined) return Number(size) * MIB_OF_UNIT[unit.toLowerCase()]!;
  const plain = variables.get('ZOO_HEAP_SIZE') ?? variables.get('ZK_SERVER_HEAP') ?? '';
  return /^\d+$/.test(plain) ? Number(plain) : null;
}
