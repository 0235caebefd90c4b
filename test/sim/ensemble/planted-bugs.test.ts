import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import { writeDeleteRequest } from '../../../protocol/generated/proto.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { Service } from '../../../server/clients/connection/service.ts';
import { ownOrigin, type Request } from '../../../server/clients/request/request.ts';
import { LeaderSessions } from '../../../server/clients/session/leader-sessions.ts';
import { LearnerSessions } from '../../../server/clients/session/learner-sessions.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { adler32 } from '../../../storage/adler32.ts';
import { firstFailure, seedsFrom } from '../runner.ts';
import { keepViewsForReads } from '../stale-views.ts';
import { QUIET_ENSEMBLE } from './ensemble.ts';
import { EnsembleRun, type Sabotage } from './ensemble-run.ts';
import type { Profile } from './profile.ts';

type PlantedBug = {
  readonly sabotage: Sabotage;
  /** Properties that the bug may violate, or messages of assertions. */
  readonly properties: readonly string[];
  readonly profile?: Partial<Profile>;
  /** Number of seeds in which the bug must be found. */
  readonly seeds: number;
  /** The search begins with this seed, which saves time as long as it shows the bug. */
  readonly firstSeed?: number;
};

/** Bugs in sessions and watches are found without faults. */
const QUIET: Partial<Profile> = { faults: [], faultyMs: 2000 };
const CRASHES: Partial<Profile> = {
  faults: ['crash all', 'slow disk'],
  faultMs: 300,
  thinkMs: 60,
  clientCount: 5,
};

/** Changes of the members, beside the faults of each seed; see also `planted-changes.test.ts`. */
const CHANGES: Partial<Profile> = { changesMembers: true, epochTxnCount: null };

/** Servers that keep their roles as long as they run. */
const SAME_MEMBERS: Partial<Profile> = {
  changesMembers: false,
  hasWitness: false,
  handsOver: false,
};

/** Sessions that can expire before a server notices that it is cut off. */
const SHORT_SESSIONS: Partial<Profile> = {
  ...SAME_MEMBERS,
  ensemble: { ...QUIET_ENSEMBLE, tickTimeMs: 100, initLimitTicks: 30, syncLimitTicks: 30 },
  sessionTimeoutMs: 200,
  epochTxnCount: null,
  thinkMs: 200,
  faultMs: 2000,
};

/** Time for many faults, for bugs that need them in a certain order. */
const LIGHT_LOAD: Partial<Profile> = {
  ensemble: QUIET_ENSEMBLE,
  clientCount: 2,
  thinkMs: 300,
  faultyMs: 40_000,
};

/** Two servers with data and a witness. */
const WITNESS: Partial<Profile> = {
  hasWitness: true,
  changesMembers: false,
  handsOver: false,
  epochTxnCount: null,
  faults: ['crash', 'crash leader', 'partition', 'pause', 'slow disk'],
  faultMs: 1000,
};

/** Further bugs of ZAB are in `zab.test.ts`. */
const PLANTED: Readonly<Record<string, PlantedBug>> = {
  'a witness votes for an older candidate': {
    sabotage: ({ position }) => {
      if (position === null) return;
      Object.defineProperty(position, 'current', { value: { epoch: 0, zxid: INT64_ZERO } });
    },
    properties: ['PrimaryOrder', 'TotalOrder', 'Integrity'],
    profile: WITNESS,
    seeds: 20,
    firstSeed: 4,
  },
  'a witness acknowledges before its position is on disk': {
    sabotage: ({ position }) => {
      if (position === null) return;
      const advance = position.advance.bind(position);
      // Writes the position only when there is another leader.
      position.advance = (to, done) =>
        to.epoch > position.current.epoch ? advance(to, done) : done();
    },
    properties: ['PrimaryOrder', 'TotalOrder', 'Integrity'],
    profile: { ...WITNESS, ...LIGHT_LOAD, faults: ['crash', 'crash all'] },
    seeds: 20,
    firstSeed: 6,
  },
  'each server derives passwords from a key of its own': {
    sabotage: ({ secrets }) => {
      secrets.merge = () => {};
      secrets.follow = ({ isInUse }) => {
        secrets.lead(1);
        secrets.setInUse(isInUse);
      };
    },
    properties: ['ExpiredIsOver', 'SessionsLive'],
    profile: { ...SAME_MEMBERS, faults: ['crash'] },
    seeds: 5,
  },
  'a witness can be elected': {
    sabotage: ({ member }) => {
      Object.defineProperty(member, 'mayBeCandidate', { value: true });
    },
    properties: ['a witness must not lead'],
    profile: WITNESS,
    seeds: 5,
  },
  'acknowledge before sync': {
    sabotage: ({ replica }) => {
      let role: Parameters<typeof replica.subscribe>[0] | undefined;
      const subscribe = replica.subscribe.bind(replica);
      replica.subscribe = (listener) => {
        role = listener;
        subscribe(listener);
      };
      const append = replica.append.bind(replica);
      replica.append = (zxid, txn) => {
        append(zxid, txn);
        role?.onDurable(zxid);
      };
      const receive = replica.receive.bind(replica);
      replica.receive = (zxid, txn) => {
        receive(zxid, txn);
        role?.onDurable(zxid);
      };
    },
    properties: ['CommittedIsDurable', 'HistoryBeforeEpoch', 'PrimaryOrder', 'TotalOrder'],
    profile: CRASHES,
    seeds: 10,
  },
  'commit before quorum': {
    sabotage: (peer) => {
      onServe(peer, () => {
        const { role } = peer.member ?? {};
        if (role === null || role === undefined || !('leader' in role)) return;
        const { leader } = role;
        const onDurable = leader.onDurable.bind(leader);
        leader.onDurable = (zxid) => {
          for (const learner of leader.learners) leader.onAck(learner, zxid);
          onDurable(zxid);
        };
      });
    },
    properties: ['CommittedIsDurable', 'PrimaryOrder', 'TotalOrder'],
    profile: { faults: ['partition', 'crash leader', 'slow disk'], faultMs: 1000 },
    seeds: 30,
  },
  'skip TRUNC': {
    sabotage: ({ replica }) => {
      replica.truncate = async () => true;
    },
    // The transactions that should be truncated include the end of a session, which was never
    // committed. If the server restarts first, it refuses files that Apache's server would load.
    properties: ['TotalOrder', 'Integrity', 'Digests', 'ExpiredIsOver', 'DirectoryView'],
    profile: { faults: ['partition', 'crash leader', 'slow disk'], faultMs: 1000 },
    seeds: 80,
    firstSeed: 20,
  },
  'leave out the digest before the last zxid of a snapshot': {
    sabotage: ({ replica }, { disk }) => {
      const replace = replica.replace.bind(replica);
      replica.replace = async (database, epochs) => {
        await replace(database, epochs);
        for (const path of disk.paths) {
          const bytes = path.includes('/snapshot.') ? disk.contentOf(path) : undefined;
          if (bytes !== undefined) disk.putFile(path, withoutDigest(bytes));
        }
      };
    },
    properties: ["Apache's view"],
    profile: { faults: ['crash', 'restart'], faultMs: 1000 },
    seeds: 30,
  },
  'remove what the history of a leader replaces': {
    sabotage: (_peer, { disk }) => {
      const rename = disk.rename.bind(disk);
      disk.rename = (from, to) => (isKept(to) ? disk.remove(from) : rename(from, to));
      const link = disk.link.bind(disk);
      disk.link = async (from, to) => (isKept(to) ? undefined : link(from, to));
    },
    properties: ['NothingIsLost'],
    profile: { faults: ['partition', 'crash leader', 'slow disk'], faultMs: 1000 },
    seeds: 30,
    firstSeed: 4,
  },
  'forget that there is data': {
    sabotage: ({ replica }) => {
      Object.defineProperty(replica, 'hasZnodes', { get: () => false });
      replica.live.commitRecorder = null;
    },
    properties: ['Integrity', 'PrimaryOrder', 'TotalOrder'],
    profile: {
      faults: ['crash all'],
      faultMs: 3000,
      volumeFaults: ['stray volume'],
      ...LIGHT_LOAD,
      ...SAME_MEMBERS,
      epochTxnCount: null,
    },
    seeds: 20,
  },
  'ignore the versions of other configurations': {
    sabotage: ({ member }) => {
      if (member !== null) member.configVersions.note = () => {};
    },
    properties: ['Convergence'],
    profile: QUIET,
    seeds: 20,
    firstSeed: 6,
  },
  'ignore the members that others know': {
    sabotage: ({ member }) => {
      const { membership } = member!;
      const commit = membership.commit.bind(membership);
      membership.commit = (config) => member!.role !== null && commit(config);
    },
    properties: ['Convergence'],
    profile: CHANGES,
    seeds: 20,
  },
  'establish a leader by the old quorum only': {
    sabotage: ({ member }) => {
      const { membership } = member!;
      Object.defineProperty(membership, 'verifier', { get: () => membership.committed.verifier });
      Object.defineProperty(membership, 'isChanging', { get: () => false });
    },
    properties: ['CommittedIsDurable', 'TotalOrder', 'PrimaryOrder', 'Integrity', 'Convergence'],
    profile: CHANGES,
    seeds: 60,
  },
  'start again with the old members': {
    sabotage: (_peer, { disk }) => {
      const rename = disk.rename.bind(disk);
      const isLost = (to: string): boolean => to === '/zoo.cfg' || to.endsWith('/members');
      disk.rename = (from, to) => (isLost(to) ? disk.remove(from) : rename(from, to));
    },
    properties: ['CommittedIsDurable', 'TotalOrder', 'PrimaryOrder', 'Integrity', 'Convergence'],
    profile: CHANGES,
    seeds: 60,
    firstSeed: 26,
  },
  'forget the watches when the leadership is handed over': {
    sabotage: (peer) => {
      onServe(peer, ({ watches }) => {
        for (const table of [watches.data, watches.children]) {
          for (const [watcher] of [...table.watchersWithPaths()]) table.removeWatcher(watcher);
        }
      });
    },
    properties: ['WatchesAreNotLost'],
    profile: { ...QUIET, handsOver: true },
    seeds: 10,
  },
  'drop a REVALIDATE': {
    sabotage: (peer) => {
      onServe(peer, ({ sessions }) => {
        if (sessions instanceof LearnerSessions) sessions.onRevalidated = () => {};
      });
    },
    properties: ['ClientsAreAnswered', 'SessionsLive'],
    profile: QUIET,
    seeds: 10,
  },
  'know requests by the xids of clients': {
    sabotage: (peer) => {
      let lastXid = 0;
      peer.shared.requestIds.next = () => lastXid;
      onServe(peer, ({ pipeline }) => {
        const submit = pipeline.submit.bind(pipeline);
        pipeline.submit = (connection, operation, xid, ...rest) => {
          lastXid = xid;
          return submit(connection, operation, xid, ...rest);
        };
      });
    },
    properties: ['AnswersAreTheirOwn', 'AcknowledgedIsCommitted', 'LinearizableWrites'],
    profile: { faults: ['slow disk'], faultMs: 300, restartsXids: true, movesPermille: 300 },
    // The client must move to another learner: the same server holds its requests.
    seeds: 40,
    firstSeed: 13,
  },
  'say «expired» before the session is closed': {
    sabotage: (peer) => {
      onServe(peer, ({ sessions }) => {
        if (!(sessions instanceof LeaderSessions)) return;
        const connect = sessions.connect.bind(sessions);
        sessions.connect = (connection, request) => {
          const { session } = sessions.originOf({}, request.sessionId, []);
          if (session?.closing === true) {
            session.onRemoved.push = (say) => {
              say?.();
              return 0;
            };
          }
          connect(connection, request);
        };
      });
    },
    properties: ['ExpiredIsOver'],
    profile: { ...SAME_MEMBERS, faults: ['slow disk', 'client cut'], faultMs: 300 },
    seeds: 20,
  },
  'expire too early': {
    sabotage: (peer) => {
      onServe(peer, ({ sessions }) => {
        if (!(sessions instanceof LeaderSessions)) return;
        const touch = sessions.touch.bind(sessions);
        sessions.touch = (session, nowMs) => touch(session, nowMs - 0.9 * session.timeoutMs);
      });
    },
    properties: ['SessionsLive', 'SessionsEndInTime'],
    profile: QUIET,
    seeds: 10,
  },
  'confirm sessions on a leader that may have been replaced': {
    sabotage: (peer) => onServe(peer, (service) => leaseForever(service, 'leader')),
    properties: ['OneOwner'],
    // Mostly idle clients: one with a pending write gets no replies, even after a reconnect.
    profile: { ...SHORT_SESSIONS, faults: ['cut leader'], thinkMs: 1000, clientCount: 10 },
    seeds: 60,
    firstSeed: 13,
  },
  'confirm sessions on a follower that the leader does not hear': {
    sabotage: (peer) => onServe(peer, (service) => leaseForever(service, 'follower')),
    properties: ['OneOwner'],
    profile: { ...SHORT_SESSIONS, faults: ['cut', 'partition'] },
    seeds: 20,
  },
  'delete the ephemerals of a session by several transactions before it is closed': {
    sabotage: (peer) => onServe(peer, closeInParts),
    properties: ['SessionsAreWhole'],
    profile: { ...SAME_MEMBERS, faults: ['crash in a job', 'client cut'], faultMs: 300 },
    seeds: 60,
    firstSeed: 13,
  },
  'forget a watch': {
    sabotage: (peer) => {
      onServe(peer, ({ watches: { data } }) => {
        let count = 0;
        const add = data.add.bind(data);
        data.add = (path, watcher, mode) => {
          count += 1;
          if (count % 10 !== 0) add(path, watcher, mode);
        };
      });
    },
    properties: ['WatchesAreNotLost'],
    profile: QUIET,
    seeds: 10,
  },
  'tell of a change before it is there': {
    sabotage: (peer) => {
      onServe(peer, ({ watches }) => {
        const { nodeDataChanged } = watches;
        watches.nodeDataChanged = (path, zxid, acl) => {
          nodeDataChanged.call(watches, path, zxid, acl);
          nodeDataChanged.call(watches, `${path.slice(0, -1)}x`, zxid, acl);
        };
      });
    },
    properties: ['WatchesAreNotAhead', 'Watches'],
    profile: QUIET,
    seeds: 10,
  },
  'end a session for an operator without waiting for its lease': {
    sabotage: (peer) => {
      onServe(peer, ({ sessions }) => {
        const end = sessions.end.bind(sessions);
        sessions.end = (sessionId, onEnded) => end(sessionId, onEnded, 'none');
      });
    },
    properties: ['OneOwner'],
    profile: {
      ...SHORT_SESSIONS,
      sessionTimeoutMs: 2000,
      endsSessions: true,
      faults: ['cut'],
      faultMs: 300,
    },
    seeds: 40,
    firstSeed: 3,
  },
  'keep a view of a value that compaction moves': {
    sabotage: (peer) => onServe(peer, ({ database }) => keepViewsForReads(database.tree)),
    properties: ['ReadsAreStates'],
    profile: QUIET,
    seeds: 20,
  },
  'resume a session while its writes are pending': {
    sabotage: (peer) => {
      onServe(peer, ({ sessions }) => {
        const detach = sessions.detach.bind(sessions);
        sessions.detach = (connection) => {
          detach(connection);
          if (connection.session !== null) connection.session.pendingWriteCount = 0;
        };
      });
    },
    properties: ['RepliesFollowWrites'],
    profile: { ...SAME_MEMBERS, faults: ['slow disk'], clientCount: 5, movesPermille: 100 },
    seeds: 40,
    firstSeed: 38,
  },
  'accept writes from a server that the client has left': {
    sabotage: (peer) => {
      onServe(peer, ({ sessions }) => {
        if (sessions instanceof LearnerSessions) sessions.onMoved = () => {};
        if (!(sessions instanceof LeaderSessions)) return;
        const originOf = sessions.originOf.bind(sessions);
        sessions.originOf = (...args) => {
          const origin = originOf(...args);
          return { ...origin, owner: origin.session?.owner ?? null };
        };
      });
    },
    properties: ['WritesKeepTheirOrder', 'RepliesFollowWrites', 'ExactlyOnce', 'FifoOrder'],
    // A write must wait on a cut link that outlasts the move of its client, but ends no role.
    profile: {
      ...SAME_MEMBERS,
      ensemble: { ...QUIET_ENSEMBLE, tickTimeMs: 500, syncLimitTicks: 60 },
      epochTxnCount: null,
      volumeFaults: [],
      sessionTimeoutMs: 2000,
      thinkMs: 60,
      clientCount: 5,
      faults: ['cut'],
      faultMs: 1000,
      movesPermille: 100,
    },
    seeds: 40,
    firstSeed: 14,
  },
};

for (const [bug, planted] of Object.entries(PLANTED)) {
  const { sabotage, properties, profile = {}, seeds, firstSeed } = planted;
  test(`the checkers find within ${seeds} seeds: ${bug}`, async (t) => {
    const failure = await firstFailure(seedsFrom({ first: firstSeed, count: seeds }), (seed) =>
      new EnsembleRun({ seed, profile, sabotage }).run(),
    );
    // An assertion of the server can precede the checkers.
    ok(properties.includes(failure.property || (failure.cause as Error).message), failure.message);
    t.diagnostic(failure.summary);
  });
}

/** Returns whether a path is a log or snapshot in a folder of replaced files. */
function isKept(path: string): boolean {
  return /\/replaced-[^/]+\/version-2\/(log|snapshot)\./.test(path);
}

/** Removes the digest from a snapshot file whose last sections are the digest and the last zxid. */
function withoutDigest(bytes: Buffer): Buffer {
  const [sealBytes, digestBytes, zxidBytes] = [13, 20, 8];
  const zxidAt = bytes.length - sealBytes - zxidBytes;
  const zxid = bytes.subarray(zxidAt, zxidAt + zxidBytes);
  const body = bytes.subarray(0, zxidAt - sealBytes - digestBytes);
  const sealed = Buffer.concat([body, zxid]);
  const seal = Buffer.from(bytes.subarray(-sealBytes));
  seal.writeInt32BE(adler32(sealed, 0, sealed.length), 4);
  return Buffer.concat([sealed, seal]);
}

function leaseForever({ mode, sessions }: Service, where: Service['mode']): void {
  if (mode !== where) return;
  sessions.renewLease = (session) => {
    session.leaseEndMs = Number.POSITIVE_INFINITY;
  };
}

/** Lets a leader close an expired session only after it has deleted its ephemerals one by one. */
function closeInParts({ pipeline, database: { tree } }: Service): void {
  const submitWithoutConnection = pipeline.submitWithoutConnection.bind(pipeline);
  const committed = pipeline.committed.bind(pipeline);
  const next = new Map<Request | null, () => void>();
  pipeline.submitWithoutConnection = (origin, type, body, xid) => {
    const [slot] = type === OpCode.closeSession ? tree.ephemeralsOf(origin.sessionId) : [];
    if (slot === undefined || origin.owner !== origin.session?.owner || !origin.session.closing) {
      return submitWithoutConnection(origin, type, body, xid);
    }
    const path = tree.path(slot);
    const writer = new JuteWriter().reset(Buffer.alloc(100 + 3 * path.length));
    writeDeleteRequest(writer, { path, version: -1 });
    const part = submitWithoutConnection(
      ownOrigin(),
      OpCode.delete,
      writer.buffer.subarray(0, writer.offset),
    );
    next.set(part, () => pipeline.submitWithoutConnection(origin, type, body, xid));
    return part;
  };
  pipeline.committed = (txn, result, request) => {
    committed(txn, result, request);
    next.get(request)?.();
  };
}

/** Calls `meddle` with each service of a server before clients can use it. */
function onServe({ member }: QuorumPeer, meddle: (service: Service) => void): void {
  ok(member !== null);
  const serve = member.serve.bind(member);
  member.serve = (service, epoch) => {
    meddle(service);
    serve(service, epoch);
  };
}
