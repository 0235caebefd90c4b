import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknownHostOf, whyForeign } from '../../../../../server/ops/http/foreign-request.ts';
import { request } from './http-request.ts';

const NAMES = { own: ['zk1.example.org'], allowed: ['Probe.example.com', '.k8s.example.net'] };

function isForeign(headers: Record<string, string>): boolean {
  const asked = request('/', { headers });
  return (whyForeign(asked) ?? unknownHostOf(asked, NAMES)) !== null;
}

test('unknownHostOf accepts addresses, own names and allowed names', () => {
  for (const host of [
    '10.0.0.1:2181',
    '[::1]:2181',
    '[fe80::1]',
    'localhost',
    'ZK1.example.org.',
    'probe.example.com:8080',
    'a.b.k8s.example.net',
  ]) {
    assert.equal(isForeign({ host }), false, host);
  }
  assert.equal(isForeign({}), false, 'HTTP/1.0 has no Host header');
});

test('unknownHostOf returns a name that a foreign page could have', () => {
  for (const host of [
    'evil.example',
    'zk-0',
    'zk-0.zk.default.svc',
    'zk-0.zk.default.svc.cluster.local:2181',
    'k8s.example.net',
    'zk1.example.org.evil.com',
    '1.2.3.4.nip.io',
  ]) {
    assert.equal(isForeign({ host }), true, host);
  }
});

test('whyForeign rejects requests of pages from elsewhere', () => {
  const host = 'localhost:2181';
  assert.equal(isForeign({ host, origin: 'http://localhost:2181' }), false);
  assert.equal(isForeign({ host, origin: 'http://localhost:8000' }), true);
  assert.equal(isForeign({ host, origin: 'null' }), true);
  assert.equal(isForeign({ host, 'sec-fetch-site': 'cross-site' }), true);
  assert.equal(isForeign({ host, 'sec-fetch-site': 'none' }), false);
});
