import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../config/config.ts';
import type { AdminTls, HttpConfig } from '../../../config/config-type.ts';

function httpOf(lines: string): HttpConfig | null {
  const text = `dataDir=/data\nclientPort=2181\n${lines}`;
  return parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() }).config.http;
}

test('readHttp opens other ports only when the configuration asks for them', () => {
  const prometheus =
    'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
  const cases: readonly [lines: string, Partial<HttpConfig>][] = [
    ['', { admin: null, metrics: null }],
    ['admin.enableServer=true', { admin: { host: null, port: 8080 } }],
    ['admin.serverPort=8081', { admin: { host: null, port: 8081 } }],
    ['admin.serverAddress=127.0.0.1', { admin: { host: '127.0.0.1', port: 8080 } }],
    ['admin.enableServer=false\nadmin.serverPort=8081', { admin: null }],
    [prometheus, { metrics: { host: null, port: 7000 } }],
    [`${prometheus}\nmetricsProvider.httpPort=7001`, { metrics: { host: null, port: 7001 } }],
    ['metricsProvider.httpPort=7001', { metrics: { host: null, port: 7001 } }],
    ['admin.commandURL=/zk/', { commandUrl: '/zk' }],
    [
      'http.allowedHosts=zk.example.org, .example.com',
      { allowedHosts: ['zk.example.org', '.example.com'] },
    ],
  ];
  for (const [lines, expected] of cases) {
    const http = httpOf(lines);
    assert.ok(http !== null);
    assert.deepEqual({ ...http, ...expected }, http, lines);
  }
});

test('readHttp reads TLS of the AdminServer', () => {
  const keys = 'ssl.quorum.keyStore.location=/keys/server.pem\n';
  const both = `${keys}ssl.quorum.trustStore.location=/keys/ca.pem\n`;
  const secure = { clientAuth: 'none', acceptsPlainText: false, reloadsFiles: false } as const;
  const cases: readonly [lines: string, Partial<AdminTls> | null][] = [
    [`${keys}admin.serverPort=8080`, null],
    [`${keys}admin.forceHttps=true`, secure],
    [`${keys}admin.portUnification=true`, { ...secure, acceptsPlainText: true }],
    [`${keys}admin.portUnification=true\nadmin.forceHttps=true`, secure],
    [`${both}admin.needClientAuth=true`, { ...secure, clientAuth: 'need' }],
    [`${keys}admin.forceHttps=true\nsslQuorumReloadCertFiles=true`, { reloadsFiles: true }],
  ];
  for (const [lines, expected] of cases) {
    const { admin, adminTls } = httpOf(lines)!;
    assert.deepEqual(admin, { host: null, port: 8080 }, lines);
    assert.deepEqual(expected === null ? null : { ...adminTls, ...expected }, adminTls, lines);
  }
});

test('readHttp returns null when http.enabled is false', () => {
  assert.equal(httpOf('http.enabled=false\nadmin.serverPort=8081'), null);
});
