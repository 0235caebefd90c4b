// Naming: instances of a service register their addresses, and a caller finds those that run.
import { connect } from 'okapi';
import { ServiceRegistry } from 'okapi/recipes';
import { startServer } from 'okapi/testing';

const servers = process.env['OKAPI_SERVER'] || (await startServer()).address;

/** The record lasts as long as the instance's session, so a crash removes it, too. */
async function startInstance(host: string) {
  const client = await connect({ servers, reopenSession: true });
  const registry = new ServiceRegistry(client, '/examples/services');
  await registry.register({ name: 'billing', id: host, address: host, port: 8080 });
  return client;
}

await using first = await startInstance('billing-1');
await using _second = await startInstance('billing-2');

await using caller = await connect({ servers, reopenSession: true });
await using billing = await new ServiceRegistry(caller, '/examples/services').watch('billing');
await billing.sync();
console.log(`billing runs on ${billing.instances.map((it) => it.address).join(' and ')}`);

await first.close();
console.log('billing-1 has stopped');

for await (const instances of billing) if (instances.length === 1) break;
const instance = billing.pick();
console.log(`the next call goes to ${instance?.address}:${instance?.port}`);
