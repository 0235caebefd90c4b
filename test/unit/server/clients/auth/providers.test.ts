import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../config/config-type.ts';
import { authenticationProviders } from '../../../../../server/clients/auth/providers.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import { simConfig } from '../../../../sim/in-process-server.ts';

function schemes(config: Partial<Config>): string[] {
  return authenticationProviders(simConfig(config), new ServerMetrics()).map(
    ({ scheme }) => scheme,
  );
}

test('ip and digest are available unless digest is disabled', () => {
  assert.deepEqual(schemes({}), ['ip', 'digest']);
  assert.deepEqual(schemes({ digestAuthEnabled: false }), ['ip']);
});

test('an authProvider line enables digest when it is disabled', () => {
  const authProviders = [{ name: '1', className: 'Digest', scheme: 'digest' }];
  assert.deepEqual(schemes({ digestAuthEnabled: false, authProviders }), ['ip', 'digest']);
  assert.deepEqual(schemes({ authProviders }), ['ip', 'digest']);
});

test('the digest provider uses the super digest and the algorithm of the configuration', () => {
  const [, digest] = authenticationProviders(
    simConfig({ superDigest: 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=', digestAlg: 'sha1' }),
    new ServerMetrics(),
  );
  assert.equal(digest?.authenticate(Buffer.from('super:test'), '')?.[0]?.scheme, 'super');
});
