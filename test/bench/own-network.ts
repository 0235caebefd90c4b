import { enterLoopbackOnly } from '../compat/apps/loopback-only.ts';

/** Runs the benchmark `name` again in a network namespace of its own, and returns only there. */
export function enterOwnNetwork(name: string): void {
  // main.ts has removed the name from the arguments.
  process.argv.splice(2, 0, name);
  const obstacle = enterLoopbackOnly();
  process.argv.splice(2, 1);
  if (obstacle !== false) throw new Error(`cannot run this benchmark: it ${obstacle}`);
}
