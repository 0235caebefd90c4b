/** `read-members.js ADDRESS…` prints a list with the `MemberContent` of each server, as JSON. */
import { openMember, RECORDS, readVoters } from './session.ts';

export type MemberContent = {
  readonly records: readonly number[];
  readonly voters: readonly string[];
};

async function read(address: string): Promise<MemberContent> {
  const client = await openMember(address);
  await client.sync(RECORDS);
  const records = (await client.getChildren(RECORDS)).map(Number);
  const voters = await readVoters(client);
  await client.close();
  return { records, voters };
}

process.stdout.write(JSON.stringify(await Promise.all(process.argv.slice(2).map(read))));
