import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getCiphers } from 'node:tls';
import {
  CipherSuiteError,
  permitSuites,
  toCipherList,
} from '../../../../security/tls/cipher-suites.ts';

test('toCipherList converts names of Java and accepts those of OpenSSL', () => {
  const names = [
    'TLS_AES_256_GCM_SHA384',
    'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
    'SSL_RSA_WITH_AES_128_CBC_SHA',
    'ECDHE-ECDSA-CHACHA20-POLY1305',
    'ECDHE-RSA-AES128-GCM-SHA256',
  ];
  assert.equal(
    toCipherList(names),
    'TLS_AES_256_GCM_SHA384:ECDHE-RSA-AES128-GCM-SHA256:AES128-SHA:ECDHE-ECDSA-CHACHA20-POLY1305',
  );
});

test('toCipherList accepts every cipher of Node.js that works with certificates', () => {
  // Java has none with shared keys or passwords, nor with CCM.
  for (const cipher of getCiphers().filter((name) => !/psk|srp|ccm/.test(name))) {
    const name = cipher.toUpperCase();
    assert.equal(toCipherList([name]), name);
  }
});

test('toCipherList skips obsolete suites', () => {
  const obsolete = [
    'SSL_RSA_WITH_3DES_EDE_CBC_SHA',
    'SSL_RSA_WITH_RC4_128_MD5',
    'SSL_DH_anon_EXPORT_WITH_DES40_CBC_SHA',
    'SSL_RSA_EXPORT_WITH_RC4_40_MD5',
    'TLS_DHE_DSS_WITH_AES_128_GCM_SHA256',
    'TLS_ECDH_anon_WITH_AES_128_CBC_SHA',
    'TLS_ECDH_RSA_WITH_AES_256_GCM_SHA384',
    'TLS_RSA_WITH_NULL_SHA256',
    'TLS_EMPTY_RENEGOTIATION_INFO_SCSV',
  ];
  assert.equal(
    toCipherList([...obsolete, 'TLS_RSA_WITH_AES_128_CBC_SHA256', ...obsolete]),
    'AES128-SHA256',
  );
  assert.throws(() => toCipherList(obsolete), /obsolete or insecure; add a suite/);
});

test('toCipherList reports an unknown suite with the nearest name', () => {
  assert.throws(
    () => toCipherList(['TLS_ECDHE_RSA_WITH_AES128_GCM_SHA256']),
    new CipherSuiteError(
      'TLS_ECDHE_RSA_WITH_AES128_GCM_SHA256',
      'the name is unknown',
      'did you mean TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256?',
    ),
  );
  assert.throws(() => toCipherList(['HIGH']), /cannot use cipher suite HIGH: .+; correct or/);
});

test('permitSuites excludes TLS 1.3 if no suite is for it', () => {
  const versions = { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' } as const;
  const older = 'TLS_RSA_WITH_AES_128_CBC_SHA';
  assert.deepEqual(permitSuites([older], versions), {
    ciphers: 'AES128-SHA:@SECLEVEL=1',
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.2',
  });
  assert.equal(permitSuites([older, 'TLS_AES_128_GCM_SHA256'], versions).maxVersion, 'TLSv1.3');
  const onlyNew = { ...versions, minVersion: 'TLSv1.3' } as const;
  assert.throws(() => permitSuites([older], onlyNew), /TLS 1\.3 has other suites; add/);
});
