/** What the tests of `okapi history` and `okapi undo` share, with real servers and without. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { connect, digestId, type OkapiClient } from '../../../../../client/index.ts';
import type { ACL } from '../../../../../protocol/generated/data.ts';
import type { CliResult } from '../../../../support/in-process-cli.ts';

export const BOB: readonly string[] = ['--auth', 'digest:bob:pw'];
export const ofBob = (perms: number): ACL => ({
  perms,
  id: { scheme: 'digest', id: digestId('bob', 'pw') },
});
export const READ_BY_ALL: ACL = { perms: 1, id: { scheme: 'world', id: 'anyone' } };

export async function session(
  t: TestContext,
  servers: string,
  login?: string,
): Promise<OkapiClient> {
  const client = await connect({ servers });
  t.after(() => client.close());
  if (login !== undefined) await client.addAuth('digest', login);
  return client;
}

/** Returns data and ACL of a subtree, parents first. */
export async function treeOf(
  client: OkapiClient,
  top: string,
): Promise<[string, unknown, unknown][]> {
  await client.sync(top);
  const { data } = await client.getData(top);
  const nodes: [string, unknown, unknown][] = [[top, data, (await client.getACL(top)).acl]];
  for (const name of (await client.getChildren(top)).toSorted()) {
    nodes.push(...(await treeOf(client, `${top}/${name}`)));
  }
  return nodes;
}

export async function deleteTree(client: OkapiClient, top: string): Promise<void> {
  for (const [path] of (await treeOf(client, top)).reverse()) await client.delete(path);
}

/** The ACL of `config` lets bob delete its children, but not create them. */
export async function createApp(client: OkapiClient, top: string): Promise<void> {
  await client.create(top, '');
  await client.create(`${top}/config`, 'a=1\nb=2\n');
  await client.create(`${top}/config/secret`, 'key', { acl: [ofBob(31)] });
  await client.create(`${top}/binary`, Buffer.from([0, 255]));
  await client.create(`${top}/null`, null);
  await client.setACL(`${top}/config`, [ofBob(27), READ_BY_ALL]);
}

export function assertRun(run: CliResult, code: number, pattern: RegExp): void {
  const text = `${run.out}\n${run.err}`;
  assert.equal(run.exitCode, code, text);
  assert.match(text, pattern);
}
