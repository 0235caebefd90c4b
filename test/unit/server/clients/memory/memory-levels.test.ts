import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { type Cgroup, cgroupsOf } from '../../../../../lib/cgroups.ts';
import {
  cgroupLevel,
  isLimited,
  machineLevel,
} from '../../../../../server/clients/memory/memory-levels.ts';

const MIB = 1 << 20;

function directories(cgroups: string, mounts: string): readonly string[] {
  return cgroupsOf('memory', cgroups, mounts).map(
    ({ version, directory }) => `${version} ${directory}`,
  );
}

test('cgroupsOf finds the cgroup of a systemd service and the slices above it', () => {
  const mounts = '29 23 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n';
  deepEqual(directories('0::/system.slice/okapi.service\n', mounts), [
    'v2 /sys/fs/cgroup/system.slice/okapi.service',
    'v2 /sys/fs/cgroup/system.slice',
    'v2 /sys/fs/cgroup',
  ]);
});

test('cgroupsOf finds the root of the mount when a container sees its own cgroup only', () => {
  const v2 = '1014 1013 0:26 / /sys/fs/cgroup ro,nosuid - cgroup2 cgroup rw,nsdelegate\n';
  deepEqual(directories('0::/\n', v2), ['v2 /sys/fs/cgroup']);
  deepEqual(directories('0::/../other\n', v2), ['v2 /sys/fs/cgroup']);
  // Docker with version 1: the path is the machine's, the mount begins at the container's group.
  const id = '/docker/0123456789abcdef';
  const v1 = `1020 1013 0:33 ${id} /sys/fs/cgroup/memory ro,nosuid master:15 - cgroup cgroup rw,memory\n`;
  deepEqual(directories(`9:memory:${id}\n0::/\n`, v1), ['v1 /sys/fs/cgroup/memory']);
  deepEqual(directories(`9:memory:${id}/inner\n0::/\n`, v1), [
    'v1 /sys/fs/cgroup/memory/inner',
    'v1 /sys/fs/cgroup/memory',
  ]);
});

test('cgroupsOf takes the memory controller when both versions are mounted', () => {
  const mounts = [
    '30 29 0:27 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu',
    '31 29 0:28 / /sys/fs/cgroup/my\\040memory rw - cgroup cgroup rw,memory',
    '38 29 0:35 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw',
    '',
  ].join('\n');
  deepEqual(directories('4:memory:/a\n1:cpu:/b\n0::/\n', mounts), [
    'v1 /sys/fs/cgroup/my memory/a',
    'v1 /sys/fs/cgroup/my memory',
    // There are no files of the memory controller, so this mount is ignored.
    'v2 /sys/fs/cgroup/unified',
  ]);
});

const V1: Cgroup = { directory: '/g', version: 'v1' };
const V2: Cgroup = { directory: '/g', version: 'v2' };

test('cgroupLevel does not count memory that the kernel can reclaim', () => {
  deepEqual(
    cgroupLevel(V1, {
      'memory.limit_in_bytes': `${300 * MIB}\n`,
      'memory.usage_in_bytes': `${290 * MIB}\n`,
      'memory.stat': `cache ${95 * MIB}\nactive_file 1\ntotal_inactive_file ${60 * MIB}\ntotal_active_file ${30 * MIB}\n`,
    }),
    {
      limitedBy: 'cgroup /g',
      limitBytes: 300 * MIB,
      availableBytes: 100 * MIB,
      lowWaterBytes: null,
    },
  );
  deepEqual(
    cgroupLevel(V2, {
      'memory.max': `${300 * MIB}\n`,
      'memory.high': 'max\n',
      'memory.current': `${290 * MIB}\n`,
      'memory.stat': `anon ${190 * MIB}\ninactive_file ${60 * MIB}\nactive_file ${20 * MIB}\nslab_reclaimable ${10 * MIB}\n`,
    }),
    {
      limitedBy: 'cgroup /g',
      limitBytes: 300 * MIB,
      availableBytes: 100 * MIB,
      lowWaterBytes: null,
    },
  );
});

test('isLimited is false for a cgroup without a limit, and without the memory controller', () => {
  equal(isLimited(V1, { 'memory.limit_in_bytes': '9223372036854771712\n' }), false);
  equal(isLimited(V1, { 'memory.limit_in_bytes': '1000000\n' }), true);
  equal(isLimited(V2, { 'memory.max': 'max\n', 'memory.high': 'max\n' }), false);
  equal(isLimited(V2, { 'memory.max': 'max\n', 'memory.high': '1000000\n' }), true);
  equal(isLimited(V2, {}), false);
});

test('machineLevel reads /proc/meminfo, and nothing else', () => {
  const text = 'MemTotal:       24683520 kB\nMemFree:          100 kB\nMemAvailable:    1024 kB\n';
  deepEqual(machineLevel(text), {
    limitedBy: 'machine',
    limitBytes: 24683520 * 1024,
    availableBytes: MIB,
    lowWaterBytes: null,
  });
  equal(machineLevel(''), null);
});
