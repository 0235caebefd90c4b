// Lock: three processes read and write one balance, and no deposit is lost.
import { connect } from 'okapi';
import { Lock } from 'okapi/recipes';
import { startServer } from 'okapi/testing';

const servers = process.env['OKAPI_SERVER'] || (await startServer()).address;
await using bank = await connect({ servers, reopenSession: true });
await bank.deleteRecursive('/examples/account');
await bank.create('/examples/account/balance', '0', { parents: true });

async function deposit(amount: number) {
  await using client = await connect({ servers, reopenSession: true });
  await new Lock(client, '/examples/account/lock').run(async ({ signal, token, fence }) => {
    // The signal aborts if the lock is lost.
    const { data } = await client.getData('/examples/account/balance', { signal });
    const balance = Number(data?.toString()) + amount;

    // The fence refuses the write if this process has lost the lock, as after a long pause.
    await client.multi([
      fence,
      { kind: 'setData', path: '/examples/account/balance', data: String(balance) },
    ]);
    console.log(`the balance is ${balance}, written with fencing token ${token}`);
  });
}

await Promise.all([deposit(10), deposit(10), deposit(10)]);
await bank.deleteRecursive('/examples/account');
