/** The load shapes that the fault tests and `npm run bench -- herd` share. */
import { expiry } from './shapes/expiry.ts';
import { join } from './shapes/join.ts';
import { listHerd } from './shapes/list-herd.ts';
import { readHerd } from './shapes/read-herd.ts';
import { reconnectStorm } from './shapes/reconnect-storm.ts';
import { silentClients } from './shapes/silent-clients.ts';
import { writeHerd } from './shapes/write-herd.ts';
import type { Stage } from './stage.ts';

export type Shape = {
  /** With the sizes of scale 1. */
  readonly title: string;
  /** Prepares the load, runs it within `stage.measure`, and rejects if a result is wrong. */
  readonly run: (stage: Stage) => Promise<void>;
  /** It causes one election, which disconnects the bystanders. */
  readonly killsLeader?: true;
  /** Limit of the kernel's send buffer of each socket, in place of the default of 4 MiB. */
  readonly sendBufferBytes?: number;
  /** The target for Okapi's duration, as a multiple of Apache ZooKeeper's. */
  readonly durationAtMost?: number;
};

export type ShapeName = 'read' | 'list' | 'failover' | 'expiry' | 'write' | 'join' | 'silent';

export const SHAPES: Readonly<Record<ShapeName, Shape>> = {
  read: {
    title: '3,000 watchers read a znode of 900 KB after one write',
    run: readHerd,
    durationAtMost: 0.5,
  },
  list: { title: '100 clients of the leader list 500,000 children', run: listHerd },
  failover: {
    title: '3,000 sessions restore a million watches after the leader is killed',
    run: reconnectStorm,
    killsLeader: true,
    durationAtMost: 1,
  },
  expiry: { title: '1,000 sessions with 100,000 ephemerals expire', run: expiry },
  write: { title: '2,000 clients write 500 KB each', run: writeHerd },
  join: { title: 'an empty member receives 120 MB while clients create znodes', run: join },
  silent: {
    title: '120 watchers and 300 readers of large znodes stop reading',
    run: silentClients,
    // As towards a machine that has lost power. Otherwise the kernel would take most of the events.
    sendBufferBytes: 65_536,
  },
};
