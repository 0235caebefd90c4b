/** `read-members.js ADDRESS…` prints a list with the `MemberContent` of each server, as JSON. */
import { openSession, RECORDS } from './session.ts';

export type MemberContent = { readonly records: readonly number[]; readonly voterCount: number };

async function read(address: string): Promise<MemberContent> {
  // Certificates have the names of the pods, for which DNS can still have earlier addresses.
  const client = await openSession(address, { checkServerIdentity: () => undefined });
  await client.sync(RECORDS);
  const records = (await client.getChildren(RECORDS)).map(Number);
  const { data } = await client.getData('/zookeeper/config');
  await client.close();
  return { records, voterCount: `${data}`.match(/:participant/g)?.length ?? 0 };
}

process.stdout.write(JSON.stringify(await Promise.all(process.argv.slice(2).map(read))));
