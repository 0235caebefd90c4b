import type { OkapiClient } from '../../../client/okapi-client.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';

/** Writes all kinds of txns below its own node. */
export async function writeAllKinds(client: OkapiClient, root: string): Promise<void> {
  await client.create(root, Buffer.from('root'));
  for (let i = 0; i < 20; i++) await client.create(`${root}/n${i}`, Buffer.from(`${i}`));
  for (let i = 0; i < 10; i++) await client.setData(`${root}/n${i}`, Buffer.alloc(300, i));
  for (let i = 15; i < 20; i++) await client.delete(`${root}/n${i}`);
  await client.create(`${root}/e-`, null, { mode: CreateMode.EPHEMERAL_SEQUENTIAL });
  await client.create(`${root}/c`, null, { mode: CreateMode.CONTAINER });
  const transaction = client.transaction().check(root, 0).setData(root, Buffer.from('changed'));
  await transaction.create(`${root}/in-multi`, null).delete(`${root}/n0`).commit();
  await client.setData(`${root}/none`, Buffer.alloc(1)).catch(() => undefined);
  await client.setACL(`${root}/n1`, [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }]);
}
