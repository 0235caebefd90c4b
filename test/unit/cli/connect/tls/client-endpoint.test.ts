import assert from 'node:assert/strict';
import { it } from 'node:test';
import { clientEndpointOf } from '../../../../../cli/connect/tls/client-endpoint.ts';
import { parseConfig } from '../../../../../config/config.ts';

const SECURE =
  'secureClientPort=2281\nssl.keyStore.location=server.p12\nssl.trustStore.location=ca.pem\n';

function placeOf(text: string) {
  const options = { file: 'zoo.cfg', systemProperties: new Map<string, string>() };
  return clientEndpointOf(parseConfig(`dataDir=/zk\n${text}`, options).config);
}

it('clientPlaceOf prefers the port without TLS, and else returns the key store of the server', () => {
  const plain = { host: '10.0.0.1', port: 2181, tls: null };
  assert.deepEqual(placeOf(`${SECURE}clientPort=2181\nclientPortAddress=10.0.0.1`), plain);
  const secure = placeOf(SECURE);
  assert.deepEqual([secure?.host, secure?.port], [null, 2281]);
  assert.equal(secure?.tls?.keyStore?.path, 'server.p12');
  assert.equal(placeOf('clientPort=0'), null);
});
