/**
 * Returns the seeds 1 to `count`, beginning with `first`. A search for a planted bug begins with
 * the seed that has shown it last, and loses nothing if a change of the server shifts the seeds.
 */
export function seedsFrom({
  first = 1,
  count,
}: {
  readonly first: number | undefined;
  readonly count: number;
}): number[] {
  return Array.from({ length: count }, (_, i) => ((first - 1 + i) % count) + 1);
}
