import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithoutRelay } from '../../bench/throughput/delayed-links.ts';
import { numbersIn, skipWithoutModule } from './app-process.ts';
import { writeThroughFaults } from './app-scenario.ts';
import { enterLoopbackOnly } from './loopback-only.ts';
import { eventually, type RecordStore } from './numbered-records.ts';
import { type SolrNode, startSolr } from './solr-node.ts';

/** A replica in the reply to CLUSTERSTATUS. */
type Replica = {
  readonly core: string;
  readonly node_name: string;
  readonly state: string;
  readonly leader?: 'true';
};

const skip = skipWithoutModule('solr') || skipWithoutRelay() || enterLoopbackOnly();

test('Solr keeps each acknowledged document through kills, undo, copy, restore', { skip }, (t) =>
  writeThroughFaults(t, async (connectStringOf, own) => {
    // The first node creates the chroot and uploads the configset.
    const nodes = [
      await own(startSolr(connectStringOf(0), 'a')),
      await own(startSolr(connectStringOf(1), 'b')),
    ];
    return {
      top: '/solr',
      servers: nodes,
      // A running node deletes the index of a collection whose state.json is gone.
      losable: '/solr/configs',
      create: (name) => createCollection(nodes, name),
      // The overseer reads its requests from a queue of sequential znodes.
      announce: () =>
        eventually(() => nodes[0]!.request('admin/collections?action=OVERSEERSTATUS')),
      killLeaderOf: async ({ name }) => {
        const leader = await eventually(async () => {
          const replicas = await Promise.all(nodes.map((node) => activeReplicaOn(node, name)));
          const index = replicas.findIndex((replica) => replica.leader === 'true');
          assert(index >= 0, `${name} has no leader`);
          return index;
        });
        await nodes[leader]!.child.kill('SIGKILL');
        return 1 - leader;
      },
    };
  }),
);

async function createCollection(nodes: readonly SolrNode[], name: string): Promise<RecordStore> {
  const shape = `numShards=1&replicationFactor=${nodes.length}&collection.configName=_default`;
  await nodes[0]!.request(`admin/collections?action=CREATE&name=${name}&${shape}`);
  return {
    name,
    write: (record, replica) => nodes[replica]!.request(`${name}/update`, `[{"id":"${record}"}]`),
    read: async (replica) => {
      const node = nodes[replica]!;
      const { core } = await activeReplicaOn(node, name);
      await node.request(`${core}/update`, '{"commit":{}}');
      const query = 'q=*:*&distrib=false&rows=1000000&fl=id&wt=csv&csv.header=false';
      return numbersIn(await node.request(`${core}/select?${query}`));
    },
  };
}

/** Resolves with the replica that a node has of a collection. Rejects unless it is active. */
async function activeReplicaOn(node: SolrNode, name: string): Promise<Replica> {
  const status = await node.request(`admin/collections?action=CLUSTERSTATUS&collection=${name}`);
  const { replicas } = JSON.parse(status).cluster.collections[name].shards.shard1;
  const replica = Object.values<Replica>(replicas).find((it) => it.node_name === node.nodeName);
  assert(replica?.state === 'active', `${node.name} has no active replica: ${status}`);
  return replica;
}
