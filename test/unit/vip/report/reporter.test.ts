import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LeaseState } from '../../../../vip/lease/lease-events.ts';
import type { ReadResult, WriteResult } from '../../../../vip/lease/ports.ts';
import { decodeReport, type MachineReport } from '../../../../vip/report/machine-report.ts';
import { Reporter, type ReporterPorts } from '../../../../vip/report/reporter.ts';
import { SimClock } from '../../../sim/clock.ts';

/** An ensemble with one node, whose replies come when the test wants them. */
class OneNode implements Pick<ReporterPorts, 'ensemble'> {
  data: Uint8Array | null = null;
  isAway = false;
  readonly #replies: (() => void)[] = [];

  readonly ensemble: ReporterPorts['ensemble'] = {
    read: (_path, onResult) =>
      this.#later(() => onResult(this.#isAwayOr(this.data === null ? MISSING : this.#node()))),
    write: ([change], onResult) =>
      this.#later(() => {
        if (!this.isAway && this.data !== null) this.data = change!.data;
        onResult(this.#isAwayOr(this.data === null ? { kind: 'conflict' } : WRITTEN));
      }),
    create: (_path, data, onDone) =>
      this.#later(() => {
        if (!this.isAway) this.data ??= data;
        onDone();
      }),
  };

  /** Sends all replies, and those to what follows. Returns their number. */
  reply(): number {
    let count = 0;
    for (let next = this.#replies.shift(); next !== undefined; next = this.#replies.shift()) {
      next();
      count += 1;
    }
    return count;
  }

  get report(): MachineReport | null {
    return this.data === null ? null : decodeReport(this.data);
  }

  get states(): string | undefined {
    return this.report?.changes.map(({ state }) => state).join(' ');
  }

  #later(reply: () => void): void {
    this.#replies.push(reply);
  }

  #isAwayOr<T extends ReadResult | WriteResult>(result: T): T | { readonly kind: 'unknown' } {
    return this.isAway ? { kind: 'unknown' } : result;
  }

  #node(): ReadResult {
    return { kind: 'node', version: 1, data: this.data! };
  }
}

const MISSING: ReadResult = { kind: 'missing' };
const WRITTEN: WriteResult = { kind: 'written', versions: [1], wallMs: 0 };

function change(state: LeaseState['state']): LeaseState {
  return { state, epoch: 1, previous: '', why: 'test' };
}

function start(node: OneNode, clock: SimClock): Reporter {
  const facts = { machine: 'ka1', unit: 'VI_1', addresses: ['10.0.0.1'] };
  return new Reporter('', facts, { clock, wallMs: () => clock.wallMs(), ensemble: node.ensemble });
}

test('a report has the last changes, also those before a restart', () => {
  const [node, clock] = [new OneNode(), new SimClock()];
  const first = start(node, clock);
  first.addChange(change('backup'));
  first.addChange(change('master'));
  node.reply();
  assert.equal(node.states, 'master backup');
  const second = start(node, clock);
  second.addChange(change('fault'));
  second.setStanding({ priority: 0, problems: ['chk: exit status 1'], virtualServers: [] });
  node.reply();
  assert.equal(node.states, 'fault master backup');
  assert.deepEqual(node.report?.problems, ['chk: exit status 1']);
  for (let count = 0; count < 60; count++) second.addChange(change('backup'));
  node.reply();
  assert.equal(node.report?.changes.length, 50);
});

test('a report is sent again after the ensemble was away, and every minute', () => {
  const [node, clock] = [new OneNode(), new SimClock()];
  const reporter = start(node, clock);
  node.isAway = true;
  reporter.addChange(change('backup'));
  node.reply();
  node.isAway = false;
  clock.pass(5000);
  clock.fireTimers();
  node.reply();
  assert.equal(node.states, 'backup');
  node.data = null;
  clock.pass(60_000);
  clock.fireTimers();
  node.reply();
  assert.equal(node.states, 'backup', 'a deleted node is created again');
  assert.equal(clock.timerCount, 1);
});

test('a closed reporter has sent its last change', () => {
  const [node, clock] = [new OneNode(), new SimClock()];
  const reporter = start(node, clock);
  reporter.addChange(change('master'));
  reporter.addChange(change('stopped'));
  let isClosed = false;
  reporter.close(() => {
    isClosed = true;
  });
  assert.equal(isClosed, false);
  node.reply();
  assert.equal(isClosed, true);
  assert.equal(node.states, 'stopped master');
  assert.equal(clock.timerCount, 0);
});

test('after a slow write, the next report waits four times as long', () => {
  const [node, clock] = [new OneNode(), new SimClock()];
  const reporter = start(node, clock);
  reporter.addChange(change('master'));
  node.reply();
  reporter.addChange(change('backup'));
  reporter.addChange(change('master'));
  clock.pass(800);
  assert.equal(node.reply(), 1);
  clock.pass(3199);
  clock.fireTimers();
  assert.equal(node.reply(), 0);
  clock.pass(1);
  clock.fireTimers();
  node.reply();
  assert.equal(node.states, 'master backup master');
});
