// Configuration: a service has its settings in memory, and follows each change.
import { connect } from 'okapi';
import { TreeCache } from 'okapi/recipes';
import { startServer } from 'okapi/testing';

const servers = process.env['OKAPI_SERVER'] || (await startServer()).address;
await using operator = await connect({ servers, reopenSession: true });
await using service = await connect({ servers, reopenSession: true });

await operator.deleteRecursive('/examples/config');
await operator.create('/examples/config/log-level', 'info', { parents: true });

await using config = await new TreeCache(service, '/examples/config').start();
console.log(`log-level is ${config.get('/examples/config/log-level')?.data}`);

const changes = config.changes();
await operator.setData('/examples/config/log-level', 'debug');

for await (const change of changes) {
  if (change.type !== 'changed') continue;
  console.log(`log-level has changed from ${change.previous.data} to ${change.node.data}`);
  break; // A real service stays in this loop.
}

await operator.deleteRecursive('/examples/config');
