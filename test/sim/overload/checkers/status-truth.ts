import type { EnsemblePorts } from '../../../../health/ensemble-ports.ts';
import { judgeEnsemble, type Verdict } from '../../../../health/ensemble-verdict.ts';
import { learnEnsemble } from '../../../../health/learn-ensemble.ts';
import { StatusExit } from '../../../../health/srvr-answer.ts';
import { Violation } from '../../checkers/violation.ts';
import type { SimMember } from '../../ensemble/sim-member.ts';
import { CLIENT_PORT } from '../../ensemble/sim-process.ts';
import type { Stage } from '../stage.ts';
import { statusPorts } from '../status-ports.ts';

/**
 * Runs the code of `okapi status` against the servers, and compares its verdict and their readiness
 * with the condition of the machines.
 *
 * - StatusSeesFailures: a member that is down, or whose disk hangs, is named and does not count.
 * - StatusRaisesNoFalseAlarm: beside a working majority, each member that is well counts.
 * - ReadinessIsTrue: `/readyz` fails on the former, and passes on the latter.
 */
export class StatusTruth {
  readonly #stage: Stage;
  readonly #ports: EnsemblePorts;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#ports = statusPorts(stage.run.ensemble.network);
  }

  async check(): Promise<void> {
    const { world, machines } = this.#stage;
    const askedAtMs = world.nowMs;
    const well = machines.all.filter(machines.keepsUp);
    // With one address, the command has to find the other members.
    const asked =
      well.length > 0 && world.random.chance(50) ? [world.random.pick(well)] : machines.all;
    const named = asked.map(({ name }) => ({ host: name, port: CLIENT_PORT }));
    const verdict = judgeEnsemble(await learnEnsemble({ named }, this.#ports));
    if (askedAtMs < machines.noticedAtMs) return;
    this.#checkFailed(verdict);
    if (askedAtMs >= machines.settledAtMs && machines.hasWorkingMajority)
      this.#checkWell(verdict, well);
    world.count(`verdicts with exit code ${verdict.exitCode}`);
  }

  #checkFailed(verdict: Verdict): void {
    const { all } = this.#stage.machines;
    const failed = all.filter(({ isUp, isDiskHung }) => !isUp || isDiskHung);
    const most = this.#toleratedBy(all.filter((it) => !failed.includes(it)));
    const isTrue =
      failed.every((it) => isMissing(it, verdict) && verdict.exitCode !== StatusExit.ALL_SERVE) &&
      (most >= 0 || verdict.exitCode === StatusExit.NO_QUORUM) &&
      (verdict.toleratedFailureCount ?? most) <= most;
    if (!isTrue) throw this.#violation('StatusSeesFailures', verdict);
    const ready = failed.find(isReady);
    if (ready) throw new Violation('ReadinessIsTrue', `${ready.name} is ready, and its disk hangs`);
  }

  #checkWell(verdict: Verdict, well: readonly SimMember[]): void {
    const isTrue =
      !well.some((it) => isMissing(it, verdict)) &&
      verdict.exitCode !== StatusExit.NO_QUORUM &&
      (well.length < this.#stage.machines.all.length ||
        verdict.exitCode === StatusExit.ALL_SERVE) &&
      (verdict.toleratedFailureCount ?? -1) >= Math.max(0, this.#toleratedBy(well));
    if (!isTrue) throw this.#violation('StatusRaisesNoFalseAlarm', verdict);
    const unready = well.find((it) => !isReady(it));
    if (unready) throw new Violation('ReadinessIsTrue', `${unready.name} is well, and not ready`);
  }

  #toleratedBy(members: readonly SimMember[]): number {
    const { voters, majority } = this.#stage.machines;
    return voters.filter((it) => members.includes(it)).length - majority;
  }

  #violation(property: string, { text, exitCode }: Verdict): Violation {
    const { machines } = this.#stage;
    const truth = machines.all.map((it) => `${it.name}: ${machines.conditionOf(it)}`).join(', ');
    return new Violation(property, `"${text}" (exit code ${exitCode}) with ${truth}`);
  }
}

function isMissing({ name, sid }: SimMember, { missing }: Verdict): boolean {
  return missing.includes(`${name}:${CLIENT_PORT}`) || missing.includes(`server.${sid}`);
}

function isReady({ ops }: SimMember): boolean {
  return ops?.http.readiness().every(({ problem }) => problem === null) === true;
}
