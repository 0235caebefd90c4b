import {
  type Finding,
  finding,
  prevents,
  type Severity,
} from '../../../server/ops/startup/finding.ts';

type Facts = Pick<Finding, 'topic' | 'what'> & Partial<Pick<Finding, 'remedy'>>;

/** Collects findings, in the order in which a start would meet them. */
export class Diagnosis {
  readonly findings: Finding[] = [];

  add(found: readonly Finding[]): void {
    this.findings.push(...found);
  }

  /** Adds a finding that prevents the start of a server. */
  prevents({ topic, what, remedy = null }: Facts): void {
    this.findings.push(prevents(topic, what, remedy));
  }

  error({ topic, what, remedy = null }: Facts): void {
    this.findings.push(finding('error', topic, what, remedy));
  }

  warn({ topic, what, remedy = null }: Facts): void {
    this.findings.push(finding('warning', topic, what, remedy));
  }

  note({ topic, what, remedy = null }: Facts): void {
    this.findings.push(finding('note', topic, what, remedy));
  }

  count(severity: Severity): number {
    return this.findings.filter((it) => it.severity === severity).length;
  }

  get preventsStart(): boolean {
    return this.findings.some((it) => it.preventsStart);
  }
}
