import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithoutRelay } from '../../bench/throughput/delayed-links.ts';
import { numbersIn, skipWithoutModule } from './app-process.ts';
import { writeThroughFaults } from './app-scenario.ts';
import { type KafkaClients, startBroker, startClients } from './kafka-broker.ts';
import { enterLoopbackOnly } from './loopback-only.ts';
import { eventually, type RecordStore } from './numbered-records.ts';

const skip = skipWithoutModule('kafka') || skipWithoutRelay() || enterLoopbackOnly();

test('Kafka keeps each acknowledged record through kills, undo, copy, restore', { skip }, (t) =>
  writeThroughFaults(t, async (connectStringOf, own) => {
    const brokers = await Promise.all(
      [0, 1].map((id) => own(startBroker(connectStringOf(id), id))),
    );
    const clients = await own(startClients(brokers));
    return {
      top: '/kafka',
      servers: brokers,
      create: (name) => createTopic(clients, name),
      announce: async (serial) => {
        const limit = 1000 + serial;
        await eventually(() => clients.run('limit', limit));
        await eventually(async () => {
          for (const { id } of brokers) {
            assert.equal(Number(await clients.run('limit-of', id)), limit);
          }
        });
      },
      killLeaderOf: async ({ name }) => {
        // So the other broker must become the controller before it can lead the partition.
        const controller = await eventually(async () => {
          const id = Number(await clients.run('controller'));
          await clients.run('lead', name, id);
          return id;
        });
        await brokers[controller]!.child.kill('SIGKILL');
        return 1 - controller;
      },
    };
  }),
);

async function createTopic(clients: KafkaClients, name: string): Promise<RecordStore> {
  await clients.run('create', name);
  return {
    name,
    write: (record) => clients.run('write', name, record),
    read: async (replica) => {
      // Consumers read from the leader, which the controller changes in the ensemble.
      await clients.run('lead', name, replica);
      return numbersIn(await clients.run('read', name));
    },
  };
}
