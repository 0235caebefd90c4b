import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../../../config/config.ts';
import { withMyid } from '../../../../../config/myid.ts';
import {
  type ResourceSources,
  readResources,
} from '../../../../../server/ops/startup/process-resources.ts';
import { planThreads } from '../../../../../server/ops/startup/thread-plan.ts';

const MIB = 2 ** 20;
const V2 = {
  '/proc/self/cgroup': '0::/pod/okapi\n',
  '/proc/self/mountinfo': '29 23 0:26 / /cg rw - cgroup2 cgroup2 rw\n',
  '/cg/pod/okapi/cpu.max': 'max 100000\n',
  '/cg/pod/okapi/pids.max': 'max\n',
  '/cg/pod/okapi/memory.max': 'max\n',
};
const V1 = {
  '/proc/self/cgroup': '3:cpuset:/other\n2:cpu,cpuacct:/pod/okapi\n0::/\n',
  '/proc/self/mountinfo':
    '30 29 0:27 / /set rw - cgroup cgroup rw,cpuset\n31 29 0:28 / /cpu rw - cgroup cgroup rw,cpu,cpuacct\n',
  '/cpu/pod/okapi/cpu.cfs_quota_us': '-1\n',
  '/cpu/pod/okapi/cpu.cfs_period_us': '100000\n',
  '/cpu/pod/cpu.cfs_period_us': '50000\n',
};

type Machine = Partial<ResourceSources> & { readonly files?: Readonly<Record<string, string>> };

/** Returns the plan on Linux with 16 processors and 64 GiB, unless `machine` differs. */
function planOn(machine: Machine, lines = ''): [number, string] {
  const { count, reason } = wholePlanOn(machine, lines);
  return [count, reason];
}

function wholePlanOn(machine: Machine, lines = '') {
  const text = `dataDir=/d\nclientPort=2181\n${lines}`;
  const { config } = parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() });
  const resources = readResources({
    readText: (path) => machine.files?.[path],
    processorCount: 16,
    memoryBytes: 65_536 * MIB,
    platform: 'linux',
    architecture: 'x64',
    nodeVersion: '24.1.0',
    ...machine,
  });
  const own = config.ensemble === null ? config : withMyid(config, '3');
  return planThreads(own, resources);
}

test('auto starts no thread on two processors, and above one for every two, at most four', () => {
  const counts = [1, 2, 3, 4, 5, 6, 8, 128].map((processorCount) => planOn({ processorCount })[0]);
  assert.deepEqual(counts, [0, 0, 1, 2, 2, 3, 4, 4]);
});

test('auto observes each limit of the process, and names it', () => {
  const limits = (line: string): Machine => ({ files: { '/proc/self/limits': `${line}\n` } });
  const cases: readonly (readonly [Machine, number, RegExp])[] = [
    [{ files: V2 }, 4, /^socketThreads=auto: 16 available processors, but at most 4 threads$/],
    [{ files: V1 }, 4, /16 available/],
    [{ files: { ...V2, '/cg/pod/okapi/cpu.max': '200000 100000\n' } }, 0, /a CPU quota of 2$/],
    [{ files: { ...V2, '/cg/pod/okapi/cpu.max': '25000 100000\n' } }, 0, /quota of 0.25$/],
    [{ files: { ...V2, '/cg/pod/cpu.max': '290000 100000\n' } }, 0, /quota of 2.9$/],
    [{ files: { ...V2, '/cg/cpu.max': '40000 10000\n' } }, 2, /quota of 4$/],
    [{ files: { ...V2, '/cg/cpu.max': '80000 10000\n' }, processorCount: 2 }, 0, /: 2 available/],
    [{ files: { ...V1, '/cpu/pod/okapi/cpu.cfs_quota_us': '150000\n' } }, 0, /quota of 1.5$/],
    [{ files: { ...V1, '/cpu/pod/cpu.cfs_quota_us': '300000\n' } }, 3, /quota of 6$/],
    [{ memoryBytes: 511 * MIB }, 0, /but 511 MiB of memory$/],
    [{ files: { ...V2, '/cg/pod/memory.high': `${1024 * MIB}\n` } }, 2, /1024 MiB/],
    [{ files: { ...V2, '/cg/pod/pids.max': '20\n' } }, 0, /20 tasks$/],
    [limits('Max processes             30    unlimited    processes'), 0, /30 tasks$/],
    [limits('Max address space         4000000000    unlimited    bytes'), 0, /ulimit -v/],
    [limits('Max address space         unlimited    unlimited    bytes'), 4, /at most/],
    [limits('Max open files            256    256    files'), 0, /256 open files$/],
    [{ nodeVersion: '20.19.0' }, 1, /need Linux and Node.js 22.12/],
    [{ nodeVersion: '23.0.0' }, 1, /need Linux/],
    [{ nodeVersion: '22.12.0' }, 4, /at most/],
    [{ platform: 'darwin' }, 1, /need Linux/],
  ];
  for (const [machine, count, reason] of cases) {
    const plan = planOn(machine);
    assert.equal(plan[0], count, plan[1]);
    assert.match(plan[1], reason);
  }
});

test('auto starts no thread on a witness', () => {
  const servers = [1, 2, 3].map((id) => `server.${id}=h${id}:2888:3888\n`).join('');
  const lines = `initLimit=5\nsyncLimit=2\n${servers}`;
  assert.equal(planOn({}, `${lines}witness=3`)[0], 0);
  assert.equal(planOn({}, `${lines}witness=2`)[0], 4);
});

test('a number applies regardless of processors and memory', () => {
  assert.deepEqual(planOn({}, 'socketThreads=0'), [0, 'socketThreads=0']);
  const small = { processorCount: 1, memoryBytes: 128 * MIB };
  assert.deepEqual(planOn(small, 'socketThreads=8'), [8, 'socketThreads=8']);
  assert.equal(planOn({ nodeVersion: '20.19.0' }, 'socketThreads=8')[0], 1);
  assert.throws(() => planOn({}, 'socketThreads=-1'), /write auto or a whole number from 0 to 64/);
});

test('on other processors than x64, only threads that were asked for by number answer reads', () => {
  assert.equal(wholePlanOn({}).answersReads, true);
  const { count, answersReads, reason } = wholePlanOn({ architecture: 'arm64' });
  assert.deepEqual([count, answersReads], [4, false]);
  assert.match(reason, /; on arm64, the main thread answers all reads$/);
  assert.equal(wholePlanOn({ architecture: 'arm64' }, 'socketThreads=2').answersReads, true);
});
