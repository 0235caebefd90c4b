import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import {
  type NameRules,
  type Names,
  whyOtherAddress,
} from '../../../../security/tls/certificate-names.ts';
import { issue } from '../../../support/pki.ts';

const ADDRESSES: Readonly<Record<string, string>> = {
  'zk1.example': '10.0.0.1',
  'wiki.example': '10.0.0.9',
};
const NAMES: Names = {
  resolve: (host) =>
    host === 'down.example'
      ? new Promise(() => {})
      : Promise.resolve([ADDRESSES[host] ?? []].flat()),
  nameOf: async () => 'wiki.example',
};
const DEFAULTS = { followsHttps: true, looksUpNames: true, memberHosts: ['zk1.example'] };

const CASES: readonly (readonly [host: string, from: string, Partial<NameRules>, boolean])[] = [
  ['zk1.example', '::ffff:10.0.0.1', {}, true],
  ['zk1.example', '10.0.0.1', { looksUpNames: false }, false],
  ['zk1.example', '10.0.0.9', {}, false],
  ['zk1.example', '10.0.0.9', { acceptsAnyMember: true }, true],
  ['zk1.example', '10.0.0.9', { acceptsAnyMember: true, memberHosts: ['zk1.example.'] }, true],
  ['*.example', '10.0.0.9', {}, false],
  ['*.example', '10.0.0.1', { memberHosts: ['down.example', 'zk1.example'] }, true],
  ['wiki.example', '10.0.0.1', {}, false],
  ['wiki.example', '10.0.0.9', { acceptsAnyMember: true }, false],
  ['wiki.example', '10.0.0.9', { followsHttps: false }, true],
  ['wiki.example', '10.0.0.8', { followsHttps: false }, false],
];

test('a server that connects needs its address, or the host of the member at that address', async () => {
  for (const [host, from, rules, isAccepted] of CASES) {
    const certificate = new X509Certificate(issue({ name: 'a', host }).der);
    const why = await whyOtherAddress(certificate, from, { ...DEFAULTS, ...rules }, NAMES);
    assert.equal(why === null, isAccepted, `${host} from ${from} with ${JSON.stringify(rules)}`);
  }
});

test('a new member of an ensemble of okapi secure 0.2.0 connects without an address', async () => {
  const accepts = async (name: string, acceptsOwnIssuer: boolean): Promise<boolean> => {
    const { der } = issue({ name: 'a', host: 'zk4', by: issue({ name, isAuthority: true }) });
    const rules = { ...DEFAULTS, acceptsOwnIssuer };
    return (await whyOtherAddress(new X509Certificate(der), '10.0.0.4', rules, NAMES)) === null;
  };
  assert(await accepts('Okapi members 0123abcd', true));
  assert(!(await accepts('Okapi members 0123abcd', false)));
  assert(!(await accepts('Okapi clients 0123abcd', true)));
});
