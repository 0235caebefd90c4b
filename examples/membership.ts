// Membership with a master: workers form a group, and one leads it until it leaves.
import { connect } from 'okapi';
import { Election, ServiceRegistry } from 'okapi/recipes';
import { startServer } from 'okapi/testing';

const servers = process.env['OKAPI_SERVER'] || (await startServer()).address;

async function join(name: string) {
  const client = await connect({ servers, reopenSession: true });
  const group = new ServiceRegistry(client, '/examples/groups');
  const membership = await group.register({ name: 'workers', id: name });
  return { name, client, group, membership };
}

const workers = await Promise.all(['ada', 'ben', 'cyd'].map(join));

await Promise.all(
  workers.map(async ({ name, client, group, membership }) => {
    // The function is called for each term, until the client is closed.
    await new Election(client, '/examples/master').lead(async ({ signal }) => {
      const members = await group.list('workers', { signal });
      console.log(`${name} is the master of ${members.map(({ id }) => id).join(', ')}, and leaves`);

      await membership.unregister();
      await client.close();
    });
  }),
);
