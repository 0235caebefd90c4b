/** The shapes of the reports in `health/activity/blame-report.ts`, which arrive as JSON. */
import {
  BOOLEAN,
  INTEGER,
  listOf,
  nullable,
  objectOf,
  type Shape,
  TEXT,
} from '../../lib/json-shape.ts';
import type {
  BlameReport,
  ClientReport,
  CountersReport,
  LastWriteReport,
  SessionDetailReport,
  SessionReport,
  SessionsReport,
  TrafficSlice,
} from './blame-report.ts';

const NUMBER: Shape<number> = (value): value is number => Number.isFinite(value);
const TRAFFIC = { reads: NUMBER, writes: NUMBER, bytes: NUMBER };

const CLIENT = objectOf<ClientReport>({
  session: TEXT,
  address: nullable(TEXT),
  users: nullable(listOf(TEXT)),
  place: TEXT,
});

export const COUNTERS: Shape<CountersReport> = objectOf<CountersReport>({
  nowMs: NUMBER,
  sessionCount: INTEGER,
  slices: listOf(
    objectOf<TrafficSlice>({
      startMs: NUMBER,
      ...TRAFFIC,
      clients: listOf(objectOf<TrafficSlice['clients'][number]>({ session: TEXT, ...TRAFFIC })),
      paths: listOf(objectOf<TrafficSlice['paths'][number]>({ path: TEXT, ...TRAFFIC })),
    }),
  ),
  clients: listOf(CLIENT),
});

export const SESSIONS: Shape<SessionsReport> = objectOf<SessionsReport>({
  sessions: listOf(
    objectOf<SessionReport>({
      session: TEXT,
      address: TEXT,
      users: listOf(TEXT),
      timeoutMs: INTEGER,
      connectedAtMs: INTEGER,
      requestCount: INTEGER,
      ephemeralCount: INTEGER,
      watchCount: INTEGER,
    }),
  ),
});

export const SESSION_DETAIL: Shape<SessionDetailReport> = objectOf<SessionDetailReport>({
  exists: BOOLEAN,
  isConnected: BOOLEAN,
  ephemerals: listOf(TEXT),
  ephemeralCount: INTEGER,
  watches: nullable(listOf(TEXT)),
  watchCount: nullable(INTEGER),
});

export const BLAME: Shape<BlameReport> = objectOf<BlameReport>({
  path: TEXT,
  exists: BOOLEAN,
  holder: nullable(CLIENT),
  lastWrite: nullable(
    objectOf<LastWriteReport>({
      operation: nullable(TEXT),
      time: TEXT,
      zxid: TEXT,
      client: nullable(CLIENT),
    }),
  ),
  watchers: listOf(CLIENT),
  watcherCount: INTEGER,
});
