import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConnectionQuota } from '../../../lib/connection-quota.ts';

/** Adds connections whose first letter is their address, and returns those that made room. */
function add(quota: ConnectionQuota<string>, names: string, busy: string = ''): string {
  const isIdle = (name: string): boolean => !busy.includes(name);
  return names
    .split(' ')
    .flatMap((name) => quota.add(name, name[0]!, isIdle) ?? [])
    .join(' ');
}

test('ConnectionQuota displaces the oldest connection of a full address, or of the largest', () => {
  const quota = new ConnectionQuota<string>({ perAddress: 3, total: 5 });
  assert.equal(add(quota, 'b1 a1 a2 a3 a4 a5'), 'a1 a2');
  assert.equal(add(quota, 'c1 d1 e1'), 'a3 a4');
  quota.delete('b1');
  quota.delete('b1');
  assert.equal(add(quota, 'f1'), '');
  assert.equal(add(quota, 'g1'), 'a5');
});

test('ConnectionQuota prefers idle connections, and those that were not used for longest', () => {
  const quota = new ConnectionQuota<string>({ perAddress: 3, total: 5 });
  add(quota, 'a1 a2 a3');
  quota.touch('a2');
  assert.equal(add(quota, 'a4', 'a1'), 'a3');
  assert.equal(add(quota, 'a5', 'a1 a2 a4'), 'a1');
});
