import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import { compareInt64 } from '../protocol/int64.ts';
import type { EnsembleHints, LearnedEnsemble } from './learned-ensemble.ts';
import { type ProbeResult, roleOf } from './probe-result.ts';

/** Returns null if no server can read it, and undefined if none has `declaredSize`. */
export function declaredSizeOf({ answers, leader }: LearnedEnsemble): number | null | undefined {
  const sizes = [leader, ...answers]
    .flatMap((it) => it?.report?.declared ?? [])
    .map((it) => it.size);
  return sizes.find((it) => it !== null) ?? sizes[0];
}

/** Returns what an ensemble waits for before it serves with all members, each with a remedy. */
export function waitsOf(ensemble: LearnedEnsemble): readonly string[] {
  const { answers, leader, config, members, guests, others } = ensemble;
  // A follower knows no more than its leader, unless it cannot read the size itself.
  const telling = answers.filter(
    (it) =>
      roleOf(it) !== 'follower' || it.report?.declared?.size === null || !leader?.report?.declared,
  );
  // A member with the data of another ensemble is not among the answers.
  const strangers = [
    ...[...members, ...guests].map(({ instead }) => instead),
    ...others.flatMap(({ probeResult }) => (roleOf(probeResult) === null ? probeResult : [])),
  ];
  const waits = [leader, ...telling, ...strangers]
    .flatMap((it) => (it?.report?.waitsFor === undefined ? [] : it.report))
    .filter((it, at, all) => all.findIndex((other) => other.waitsFor === it.waitsFor) === at)
    .map(({ id, waitsFor }) => `Server ${id} waits: ${waitsFor}`);
  // A leader has a reason only after it has asked the other servers.
  const size = declaredSizeOf(ensemble);
  const isUnexplained = waits.length === 0 && size && size !== config?.voters.size;
  return isUnexplained ? ['The leader has yet to change the members'] : waits;
}

/** Returns the last members that servers with `declaredSize` know; undefined if none knows any. */
export function latestDeclaredMembers(
  answers: readonly ProbeResult[],
  { config, possible }: EnsembleHints,
): QuorumConfig | undefined {
  const told = answers.map((it) => (it.report?.declared?.knowsMembers ? it.config : null));
  return [...told, possible && config]
    .flatMap((it) => it ?? [])
    .sort((a, b) => compareInt64(b.version, a.version))[0];
}
