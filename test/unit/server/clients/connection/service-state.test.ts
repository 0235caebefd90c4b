/** Every event of a ClientService in every state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ClientService,
  type ClientServiceParts,
} from '../../../../../server/clients/connection/client-service.ts';
import type { Service } from '../../../../../server/clients/connection/service.ts';
import {
  SERVICE_TRANSITIONS,
  type ServiceState,
} from '../../../../../server/clients/connection/service-state.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { SimLog, simConfig } from '../../../../sim/in-process-server.ts';

type Kind = ServiceState['kind'];

/** A ClientService without connections, and the number of its services that run. */
class Subject {
  readonly clock = new SimClock();
  readonly clients: ClientService;
  isStopping = false;
  runningCount = 0;

  constructor() {
    this.clients = new ClientService({
      config: simConfig(),
      clock: this.clock,
      log: new SimLog(),
      readers: null,
      sessionLog: { stop: () => {} },
      server: { isStopping: () => this.isStopping, onMode: () => {} },
    } as unknown as ClientServiceParts);
  }

  serve(whom: 'with clients' | 'without clients'): void {
    const service = {
      watches: {},
      observer: {},
      adopt: () => () => {},
      start: () => this.runningCount++,
      stop: () => this.runningCount--,
    };
    this.clients.serve(service as unknown as Service, whom);
  }
}

const RETENTION = { limitMs: 9000, keepsRequests: true };

const EVENTS = {
  serve: (it) => it.serve('with clients'),
  alone: (it) => it.serve('without clients'),
  defer: (it) => it.clients.deferRequests(),
  resume: (it) => it.clients.resumeRequests(),
  retain: (it) => it.clients.retainClients('hand-over', RETENTION),
  disconnect: (it) => it.clients.disconnectClients(),
  leave: (it) => {
    it.isStopping = true;
    it.clients.disconnectClients();
  },
  limit: ({ clock }) => {
    clock.pass(1000);
    clock.fireTimers();
  },
  stop: (it) => it.clients.stop(),
} satisfies Record<string, (subject: Subject) => void>;

type Event = keyof typeof EVENTS;

const ENDS = { disconnect: 'awaiting', leave: 'refusing', stop: 'stopped' } as const;
const STARTS = { serve: 'serving', alone: 'without clients' } as const;
const HAND_OVER = { defer: 'deferring', resume: 'serving', retain: 'retaining' } as const;

/** The events that lead to each state, and the state after each event. Other events must throw. */
const CASES: Record<Kind, [path: Event[], after: Partial<Record<Event, Kind>>]> = {
  refusing: [[], { ...STARTS, ...ENDS, retain: 'awaiting', limit: 'refusing' }],
  awaiting: [['disconnect'], { ...STARTS, ...ENDS, retain: 'awaiting', limit: 'refusing' }],
  serving: [['serve'], { ...HAND_OVER, ...ENDS, limit: 'serving' }],
  deferring: [['serve', 'defer'], { ...HAND_OVER, ...ENDS, limit: 'deferring' }],
  retaining: [['serve', 'retain'], { ...STARTS, ...ENDS, retain: 'retaining', limit: 'refusing' }],
  'without clients': [
    ['alone'],
    {
      ...ENDS,
      defer: 'without clients',
      resume: 'without clients',
      retain: 'awaiting',
      limit: 'without clients',
    },
  ],
  stopped: [['stop'], { limit: 'stopped' }],
};

for (const [from, [path, after]] of Object.entries(CASES)) {
  test(`the state "${from}" has exactly the transitions of its table`, () => {
    const reached = new Set<string>([from]);
    for (const event of Object.keys(EVENTS) as Event[]) {
      const subject = new Subject();
      const { clients } = subject;
      for (const step of path) EVENTS[step](subject);
      assert.equal(clients.state, from);
      if (after[event] === undefined) {
        assert.throws(() => EVENTS[event](subject), assert.AssertionError, event);
        continue;
      }
      EVENTS[event](subject);
      assert.equal(clients.state, after[event], event);
      assert.equal(subject.runningCount, clients.current === null ? 0 : 1, event);
      reached.add(clients.state);
    }
    // A service without clients starts after all waiting clients are refused.
    if (from === 'awaiting' || from === 'retaining') reached.delete('without clients');
    assert.deepEqual(reached, new Set([from, ...SERVICE_TRANSITIONS[from as Kind]]));
  });
}

test('the time limit of a wait does not end the next service', () => {
  for (const wait of ['retain', 'disconnect'] as const) {
    const subject = new Subject();
    for (const event of ['serve', wait, 'serve', 'limit'] as const) EVENTS[event](subject);
    assert.equal(subject.clients.state, 'serving');
  }
});

test('a role that fails before it serves does not extend the wait of retained clients', () => {
  const subject = new Subject();
  for (const event of ['serve', 'retain'] as const) EVENTS[event](subject);
  subject.clock.pass(499);
  subject.clients.retainClients('election', RETENTION);
  subject.clock.pass(1);
  subject.clock.fireTimers();
  assert.equal(subject.clients.state, 'refusing');
});
