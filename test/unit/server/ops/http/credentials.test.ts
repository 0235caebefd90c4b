import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestId } from '../../../../../client/index.ts';
import { parseCredentials } from '../../../../../server/ops/http/credentials.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';
import { request } from './http-request.ts';
import { simRouter, TOKEN } from './sim-router.ts';

function textOf(header: string): string {
  const parsed = parseCredentials(header);
  if (parsed.kind === 'invalid') return 'invalid';
  return parsed.kind === 'token' ? `token ${parsed.token}` : `${parsed.scheme} ${parsed.data}`;
}

test('parseCredentials reads the schemes of Apache ZooKeeper, Bearer and Basic', () => {
  const cases: readonly [header: string, expected: string][] = [
    ['Bearer abc', 'token abc'],
    [' bearer \t abc ', 'token abc'],
    ['digest ann:a b', 'digest ann:a b'],
    [`BASIC ${btoa('ann:secret')}`, 'digest ann:secret'],
    ['x509', 'x509 '],
    ['ip 10.0.0.1', 'ip '],
  ];
  for (const [header, expected] of cases) assert.equal(textOf(header), expected);
  for (const header of ['', 'Bearer ', 'digest', 'Digest a:b', 'Basic =', 'super x', 'sasl a:b']) {
    assert.equal(textOf(header), 'invalid', header);
  }
});

test('parseCredentials returns every password as it was sent', () => {
  for (let seed = 1; seed <= seedCount(300, 5000); seed++) {
    const random = new Random(seed);
    const secret = `u:${random.bytes(random.below(40)).toString('latin1')}.`;
    const basic = `Basic ${Buffer.from(secret).toString('base64')}`;
    assert.equal(textOf(`digest ${secret}`), `digest ${secret}`, `seed ${seed}`);
    assert.equal(textOf(basic), `digest ${secret}`, `seed ${seed}`);
  }
});

test('an altered header authorizes only if it still has the whole secret', async () => {
  const superDigest = `DigestAuthenticationProvider.superDigest=${digestId('super', 'secret')}`;
  const router = simRouter({ lines: ['http.tokenFile=/token', superDigest] });
  const valid = [
    ['Bearer', TOKEN],
    ['digest', 'super:secret'],
  ] as const;
  for (let seed = 1; seed <= seedCount(2000, 50_000); seed++) {
    const random = new Random(seed);
    const [scheme, secret] = random.pick(valid);
    const header = `${scheme} ${secret}`;
    const at = random.below(header.length + 1);
    const inserted = random.pick([
      ' ',
      '\t',
      ':',
      ',',
      '\0',
      '',
      random.bytes(2).toString('latin1'),
    ]);
    const authorization = header.slice(0, at) + inserted + header.slice(at + random.below(3));
    const asked = request('/log-level?level=info', { method: 'POST', headers: { authorization } });
    const { status } = await router.answer(asked, 'admin');
    const isIntact = authorization.trim().split(/\s+/).slice(1).join(' ') === secret;
    const possible = isIntact ? [200, 401, 403] : [401, 403];
    assert.ok(possible.includes(status), `seed ${seed}: ${status}`);
  }
});
