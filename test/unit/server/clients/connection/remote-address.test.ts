import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHostAddress } from '../../../../../server/clients/connection/remote-address.ts';

/** The address as Node.js prints it, and as Java's getHostAddress prints it. */
const ADDRESSES = [
  ['127.0.0.1', '127.0.0.1'],
  ['::ffff:10.1.2.3', '10.1.2.3'],
  ['::FFFF:10.1.2.3', '10.1.2.3'],
  ['::1', '0:0:0:0:0:0:0:1'],
  ['::', '0:0:0:0:0:0:0:0'],
  ['2001:db8::', '2001:db8:0:0:0:0:0:0'],
  ['2001:db8::8:800:200c:417a', '2001:db8:0:0:8:800:200c:417a'],
  ['1:2:3:4:5:6:7:8', '1:2:3:4:5:6:7:8'],
  ['fe80::1%eth0', 'fe80:0:0:0:0:0:0:1'],
  ['', ''],
] as const;

for (const [address, shown] of ADDRESSES) {
  test(`${address || 'no address'} is printed as Java prints it`, () => {
    assert.equal(toHostAddress(address), shown);
  });
}
