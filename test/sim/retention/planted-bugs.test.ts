import { test } from 'node:test';
import type { Retention } from '../../../server/clients/connection/retained-clients.ts';
import { FENCE } from '../../../server/clients/request/session-fence.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import type { Sabotage } from '../ensemble/ensemble-run.ts';
import { firstFailure } from '../runner.ts';
import type { Event } from './events.ts';
import { retentionRun } from './retention-run.ts';

type PlantedBug = {
  readonly sabotage: Sabotage;
  /** The property that the bug must violate in one of the seeds. */
  readonly property: string;
  readonly events: readonly Event[];
};

const SEEDS = 30;

const PLANTED: Readonly<Record<string, PlantedBug>> = {
  'submit a write again that the next leader has': {
    sabotage: ({ replica }) =>
      replica.live.subscribe({ onApplying: () => {}, onApplied: () => {} }),
    property: 'ExactlyOnce',
    events: ['kill the leader'],
  },
  'submit pending writes in another order': {
    sabotage: ({ clients }) => {
      const serve = clients.serve.bind(clients);
      clients.serve = (service, whom) => {
        const adopt = service.pipeline.adopt.bind(service.pipeline);
        // On a leader, an assertion finds this first.
        if (service.mode !== 'leader') service.pipeline.adopt = (it) => adopt(it).reverse();
        serve(service, whom);
      };
    },
    property: 'FifoOrder',
    events: ['pause the leader', 'cut off a learner'],
  },
  'let a returning learner serve while its earlier writes are in flight': {
    sabotage: ({ member }) => {
      const serve = member!.serve.bind(member);
      member!.serve = (service, epoch) => {
        const { role } = member!;
        if (role !== null && 'leader' in role) {
          const onNewLeaderAck = role.leader.onNewLeaderAck.bind(role.leader);
          role.leader.onNewLeaderAck = (learner) =>
            onNewLeaderAck(Object.defineProperty(learner, 'retainsClients', { value: false }));
        }
        serve(service, epoch);
      };
    },
    property: 'ExactlyOnce',
    events: ['reset the links of a learner'],
  },
  'overlook the fence of a client that has left': {
    sabotage: ({ clients }) => {
      const onApplying = clients.onApplying.bind(clients);
      clients.onApplying = (txn) => {
        if (txn.header.cxid === FENCE.xid) clients.shares.busyCount += 1;
        else onApplying(txn);
      };
    },
    property: 'RepliesFollowWrites',
    events: ['leave a learner unnoticed'],
  },
  'stop reading from waiting clients, and so miss the end of a connection': {
    sabotage: ({ clients }) => {
      const opened = clients.opened.bind(clients);
      clients.opened = (connection) => {
        connection.input.readAhead = () => {};
        opened(connection);
      };
    },
    property: 'AbandonedWrites',
    events: ['close during a failover'],
  },
  'disconnect clients with pending requests': {
    sabotage: (peer) => retainOn(peer, { keepsRequests: false }),
    property: 'DisconnectsHaveCauses',
    events: ['kill the leader'],
  },
  'release clients after half a second': {
    sabotage: (peer) => retainOn(peer, { limitMs: 500 }),
    property: 'DisconnectsHaveCauses',
    events: ['cut all links'],
  },
  'keep the clients of an isolated member beyond syncLimit': {
    sabotage: (peer) => retainOn(peer, { limitMs: Number.POSITIVE_INFINITY }),
    property: 'ClientsAreReleased',
    events: ['isolate a member'],
  },
};

for (const [bug, { sabotage, property, events }] of Object.entries(PLANTED)) {
  test(`the checkers find within ${SEEDS} seeds: ${bug}`, async (t) => {
    const { summary } = await firstFailure(
      SEEDS,
      (seed) => retentionRun({ seed, sabotage, events }).run(),
      (failure) => failure.property === property,
    );
    t.diagnostic(summary);
  });
}

function retainOn({ clients }: QuorumPeer, terms: Partial<Retention>): void {
  const retainClients = clients.retainClients.bind(clients);
  clients.retainClients = (reason, retention) => retainClients(reason, { ...retention, ...terms });
}
