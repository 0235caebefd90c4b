import assert from 'node:assert/strict';
import { InProcessServer } from '../../../sim/in-process-server.ts';
import { create } from '../../../support/vectors/requests.ts';
import { configWith } from '../../../unit/server/ops/http/sim-router.ts';

const CONFIG = configWith([
  '4lw.commands.whitelist=*',
  'extendedTypesEnabled=true',
  'clickhouse.enabled=true',
  'audit.enable=true',
  'http.tokenFile=/token',
  'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  'authProvider.2=org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider',
  'ensembleAuthName=one',
]);

/** Starts a server in this process that has all its parsers enabled, and the znodes /a and /a/b. */
export async function startServer(): Promise<InProcessServer> {
  const sasl = { ...CONFIG.sasl, users: new Map([['ann', 'secret']]) };
  const server = await InProcessServer.start({ config: { ...CONFIG, sasl, preAllocBytes: 0 } });
  const client = server.session();
  for (const path of ['/a', '/a/b']) client.request(create(path, { data: 'text' }));
  return server;
}

/** Fails if the server has stopped, or has caught an exception that it does not expect. */
export function assertUnharmed({ fatals, log }: InProcessServer): void {
  assert.ifError(fatals[0]?.error);
  for (const { level, message, fields } of log.lines.splice(0)) {
    if (level === 'error') throw new Error(`${message}: ${Object.values(fields).join(' ')}`);
  }
}
