import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { RoutingEntry } from '../../../../vip/config/model.ts';
import type { CommandShell } from '../../../../vip/kernel/command-shell.ts';
import type { ProbedAddresses } from '../../../../vip/kernel/kernel-health.ts';
import { KernelRouting } from '../../../../vip/routing/kernel-routing.ts';
import { RoutedAddresses } from '../../../../vip/routing/routed-addresses.ts';

const ROUTE: RoutingEntry = {
  kind: 'route',
  family: 4,
  verb: 'prepend',
  selector: 'default',
  nexthops: [],
  trackedDevice: null,
  place: { file: 'keepalived.conf', line: 1 },
};
const [ADD, DELETE] = ['route prepend default protocol 181', 'route del default protocol 181'];

/** Returns the units of one machine, and what they tell the kernel and the log. */
function machine(reply = '') {
  const events: string[] = [];
  const shell: CommandShell = {
    run: (line, onReply) => {
      events.push(line);
      queueMicrotask(() => onReply(reply));
    },
  };
  const addresses: ProbedAddresses = {
    probe: (onDone) => queueMicrotask(() => onDone(null)),
    keep: (_validMs, onDone) => {
      events.push('keep addresses');
      queueMicrotask(() => onDone(null));
    },
    remove: () => events.push('remove addresses'),
  };
  const routing = new KernelRouting({ 4: shell, 6: shell });
  const unit = (owner: string, entries = [ROUTE]): RoutedAddresses =>
    new RoutedAddresses({ owner, entries }, { addresses, routing }, (problem) => {
      if (problem !== null) events.push(problem);
    });
  const after = async (act: () => void): Promise<readonly string[]> => {
    act();
    await setImmediate();
    return events.splice(0);
  };
  const keep = (routed: RoutedAddresses): void => routed.keep(1000, () => events.push('kept'));
  return { unit, after, keep };
}

test('routes are set after the addresses, and removed before them', async () => {
  const { unit, after, keep } = machine();
  const a = unit('a');
  assert.deepEqual(await after(() => keep(a)), ['keep addresses', ADD, 'kept']);
  assert.deepEqual(await after(() => a.remove()), [DELETE, 'remove addresses']);
});

test('a renewal that a removal overtakes sets no route', async () => {
  const { unit, after, keep } = machine();
  const a = unit('a');
  const events = await after(() => {
    keep(a);
    a.remove();
  });
  assert.ok(!events.includes(ADD) && events.includes('remove addresses'));
});

test('a route of two instances stays until both have removed it', async () => {
  const { unit, after, keep } = machine();
  const [a, b] = [unit('a'), unit('b')];
  await after(() => [a, b].forEach(keep));
  assert.deepEqual(await after(() => a.remove()), ['remove addresses']);
  assert.deepEqual(await after(() => b.remove()), [DELETE, 'remove addresses']);
});

test('a reload that drops all routes removes them', async () => {
  const { unit, after, keep } = machine();
  await after(() => keep(unit('a')));
  assert.deepEqual(await after(() => keep(unit('a', []))), ['keep addresses', DELETE, 'kept']);
});

test('a refused route is reported, and the addresses are kept', async () => {
  const { unit, after, keep } = machine(
    'Error: Nexthop has invalid gateway.\nCommand failed -:1\n',
  );
  const [, , problem, last] = await after(() => keep(unit('a')));
  assert.match(problem!, /^cannot set the IPv4 route default: Nexthop has invalid gateway; /);
  assert.equal(last, 'kept');
});
