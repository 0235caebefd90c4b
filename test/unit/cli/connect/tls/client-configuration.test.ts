import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NO_DEFAULTS } from '../../../../../cli/connect/login-defaults.ts';
import { parseClientConfiguration } from '../../../../../cli/connect/tls/client-configuration.ts';
import { Findings } from '../../../../../config/config-error.ts';
import { parseFile } from '../../../../../config/properties-file.ts';

function parse(text: string) {
  const { warnings, ...configuration } = parseClientConfiguration(text, 'client.cfg');
  return { ...configuration, warnings: warnings.map(({ message }) => message) };
}

describe('parseClientConfiguration', () => {
  it('reads the same keys with and without their prefix', () => {
    const keys = [
      'client.secure=true',
      'clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty',
      'ssl.keyStore.location=/etc/client.jks',
      'ssl.keyStore.password=secret',
      'ssl.trustStore.location=/etc/ca.pem',
      'ssl.enabledProtocols=TLSv1.3',
      'ssl.hostnameVerification=false',
      'sasl.client=false',
    ];
    for (const prefix of ['', 'zookeeper.']) {
      const text = keys.map((key) => `${prefix}${key}\n`).join('');
      assert.deepEqual(parse(text), {
        tls: {
          keyStore: { path: '/etc/client.jks', type: null, password: 'secret' },
          trustStore: { path: '/etc/ca.pem', type: null, password: '' },
          minVersion: 'TLSv1.3',
          maxVersion: 'TLSv1.3',
          cipherSuites: null,
        },
        checksNames: false,
        defaults: { ...NO_DEFAULTS, saslClient: 'false' },
        warnings: [],
      });
    }
  });

  it('uses plain text unless client.secure is true, and warns if that is missing', () => {
    assert.deepEqual(parse('jute.maxbuffer=1\n'), {
      tls: null,
      checksNames: true,
      defaults: NO_DEFAULTS,
      warnings: [],
    });
    assert.equal(parse('client.secure=false\nssl.trustStore.location=a').tls, null);
    const { tls, warnings } = parse('zookeeper.ssl.trustStore.location=ca.pem');
    assert.equal(tls, null);
    assert.match(warnings.join(), /^client.cfg: zookeeper.client.secure is missing, .*; add /);
  });

  it('names the nearest key when a key is unknown', () => {
    const { warnings } = parse('client.secure=false\nzookeeper.ssl.trustStor.location=a\nfoo=1');
    assert.deepEqual(warnings, [
      'client.cfg:2: zookeeper.ssl.trustStor.location is not a known key; did you mean zookeeper.ssl.trustStore.location?',
      'client.cfg:3: foo is not a known key; it has no effect',
    ]);
  });

  it('rejects a keytab without showing it', () => {
    assert.throws(() => parse('\x05\x02\0\0secret'), { message: /^[^\n]*binary file[^\n]*$/ });
  });

  it('shows no line of a key in a file of settings', () => {
    const text = '-----BEGIN PRIVATE KEY-----\nMIGH\nab+/==\n-----END PRIVATE KEY-----\na=\n';
    const keys = parseFile(text, 'zoo.cfg', new Findings()).map(({ key }) => key);
    assert.deepEqual(keys, ['-----BEGIN', '-----END', 'a']);
  });

  const invalid: readonly (readonly [text: string, message: RegExp])[] = [
    ['-----BEGIN PRIVATE KEY-----\nMIGH', /^client.cfg: this is a key, .* such as client.cfg$/],
    ['0123456789abcdef0123', /^client.cfg: this is .* a token .* such as client.cfg$/],
    ['client.secure=yes', /^client.cfg:1: client.secure=yes is not accepted; write true or false$/],
    ['client.secure=true\nssl.crl=true', /^client.cfg:2: ssl.trustStore.location is missing, /],
    ['client.secure=true\nssl.ocsp=true', /^client.cfg:2: ssl.ocsp=true: Okapi does not ask /],
    ['ssl.protocol=SSLv3', /^client.cfg:1: ssl.protocol names SSLv3; choose from TLSv1.2, /],
  ];
  for (const [text, message] of invalid) {
    it(`rejects ${text.replace('\n', ' and ')}`, () => {
      assert.throws(() => parse(text), { name: 'ConfigError', message });
    });
  }
});
