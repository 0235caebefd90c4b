/**
 * The complete state of a server that is visible over the wire, and the differences between two
 * states.
 */
import assert from 'node:assert/strict';
import { JuteReader } from 'jute-ts';
import { readStat } from '../../../protocol/generated/data.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import type { WireSession } from '../../support/wire-client.ts';
import { type Address, forEachInFlight, openAsSuper, read } from './requests.ts';

/** A znode as replies show it. */
export type NodeView = {
  /** Reply to getData: data and Stat. */
  readonly data: Buffer;
  /** Reply to getACL for the superuser, who sees unmasked digests: ACL and Stat. */
  readonly acl: Buffer;
  /** Names, sorted. */
  readonly children: readonly string[];
};

export type ServerState = {
  readonly nodes: ReadonlyMap<string, NodeView>;
  /** Paths of the ephemerals by owner in the answer to `dump`. Both are sorted. */
  readonly ephemerals: string;
  /** Sorted ids of all sessions except the one that reads. */
  readonly sessions: readonly string[];
  /**
   * Values of `mntr` that depend on the data. The size differs from that before a restart: servers
   * count the loaded data, and do not count how much the usage of quotas grows later.
   */
  readonly numbers: Readonly<Record<string, string | undefined>>;
  /** Number of descendants of the root in getAllChildrenNumber. */
  readonly descendantCount: number;
  /** The latest digests of the tree by zxid, in the answer to `hash`. */
  readonly digests: ReadonlyMap<string, string>;
};

/** The number of parallel connections, because one does not use the full capacity of a server. */
const CONNECTIONS = 4;
const IN_FLIGHT = 512;
const DATA_NUMBERS = [
  'zk_znode_count',
  'zk_ephemerals_count',
  'zk_approximate_data_size',
  // The value is zero on both servers if the tree equals that at the time of the log.
  'zk_digest_mismatches_count',
] as const;
const STAT_BYTES = 68;
/**
 * Earlier releases do not support getAllChildrenNumber and `hash`, so the test does not use these
 * there.
 */
export type Knows = { readonly counts: boolean };

/** Reads the complete state. No other client may write meanwhile. */
export async function readServerState(
  address: Address,
  knows: Knows = { counts: true },
): Promise<ServerState> {
  const sessions = await Promise.all(
    Array.from({ length: CONNECTIONS }, () => openAsSuper(address)),
  );
  const nodes = await readTree(sessions, '/');
  const session = sessions[0] ?? assert.fail();
  const descendantCount = knows.counts
    ? (await session.get(read(OpCode.getAllChildrenNumber, '/'))).readInt32BE(0)
    : nodes.size - 1;
  await Promise.all(sessions.map((each) => each.close()));
  const [dump, hash, numbers] = await Promise.all([
    fourLetterWord(address.port, 'dump'),
    knows.counts ? fourLetterWord(address.port, 'hash') : '',
    readNumbers(address),
  ]);
  return {
    nodes,
    ephemerals: ephemeralsOf(dump),
    sessions: [...dump.matchAll(/^\t(0x[0-9a-f]+)$/gm)].map(([, id = '']) => id).sort(),
    numbers,
    descendantCount,
    digests: new Map(
      [...hash.matchAll(/^([0-9a-f]+): (\d+)$/gm)].map(([, zxid = '', digest = '']) => [
        zxid,
        digest,
      ]),
    ),
  };
}

/** Returns the values of `mntr` that depend on the data. */
export async function readNumbers(address: Address): Promise<ServerState['numbers']> {
  const mntr = await fourLetterWord(address.port, 'mntr');
  const numberOf = (name: string): string | undefined =>
    new RegExp(`^${name}\\t(\\d+)$`, 'm').exec(mntr)?.[1];
  return Object.fromEntries(DATA_NUMBERS.map((name) => [name, numberOf(name)]));
}

/** Reads a node and all its descendants. */
export async function readSubtree(
  address: Address,
  top: string,
): Promise<ReadonlyMap<string, NodeView>> {
  const session = await openAsSuper(address);
  const nodes = await readTree([session], top);
  await session.close();
  return nodes;
}

async function readTree(
  sessions: readonly WireSession[],
  top: string,
): Promise<Map<string, NodeView>> {
  const nodes = new Map<string, NodeView>();
  const reader = new JuteReader();
  for (let level = [top]; level.length > 0;) {
    const next: string[] = [];
    let turn = 0;
    await forEachInFlight(level, IN_FLIGHT, async (path) => {
      const session = sessions[turn++ % sessions.length] ?? assert.fail();
      const [data, acl] = await Promise.all([
        session.get(read(OpCode.getData, path)),
        session.get(read(OpCode.getACL, path)),
      ]);
      const stat = readStat(reader.reset(data, data.length - STAT_BYTES));
      const names = stat.numChildren > 0 ? await readChildren(session, path) : [];
      nodes.set(path, { data, acl, children: names });
      for (const name of names) next.push(path === '/' ? `/${name}` : `${path}/${name}`);
    });
    level = next;
  }
  return nodes;
}

async function readChildren(session: WireSession, path: string): Promise<readonly string[]> {
  const reader = new JuteReader().reset(await session.get(read(OpCode.getChildren, path)));
  const count = reader.readCount(4);
  return Array.from({ length: count }, () => reader.readString() ?? '').sort();
}

/** Returns the part of `dump` about ephemerals. Paths may contain everything except line breaks. */
function ephemeralsOf(dump: string): string {
  const start = dump.indexOf('Sessions with Ephemerals');
  const end = dump.indexOf('Connections dump:');
  const owners = dump
    .slice(start, end < 0 ? undefined : end)
    .split(/^(?=0x[0-9a-f]+:$)/m)
    .slice(1)
    .map((text) => {
      const lines = text.split('\n').filter((line) => line !== '');
      const [owner = '', ...paths] = lines.map((line) => line.trimStart());
      return [owner, ...paths.sort()].join('\n');
    });
  return owners.sort().join('\n');
}

/** Returns the state with the size that another server has counted. */
export function withSizeOf(state: ServerState, numbers: ServerState['numbers']): ServerState {
  const { zk_approximate_data_size } = numbers;
  return { ...state, numbers: { ...state.numbers, zk_approximate_data_size } };
}

/**
 * Returns the state without values that some releases do not have: `mntr` of 3.4 has only these
 * numbers, and no release before 3.6 counts descendants.
 */
export function withoutCounts(state: ServerState): ServerState {
  const { zk_ephemerals_count, zk_znode_count } = state.numbers;
  return { ...state, descendantCount: 0, numbers: { zk_ephemerals_count, zk_znode_count } };
}

/** Maximum number of differences that are shown of each kind. */
const SHOWN = 5;

/** Returns the differences as text. Empty if there are none. */
export function differencesOf(was: ServerState, is: ServerState): readonly string[] {
  const out: string[] = [];
  const add = (kind: string, all: readonly string[]): void => {
    if (all.length > 0) out.push(`${all.length} ${kind}: ${all.slice(0, SHOWN).join('; ')}`);
  };
  const paths = [...was.nodes.keys()];
  add(
    'nodes are missing',
    paths.filter((path) => !is.nodes.has(path)),
  );
  add(
    'nodes are new',
    [...is.nodes.keys()].filter((path) => !was.nodes.has(path)),
  );
  add('answers of getData differ', differing(was, is, 'data'));
  add('answers of getACL differ', differing(was, is, 'acl'));
  const childrenOf = (state: ServerState, path: string): string =>
    state.nodes.get(path)?.children.join('/') ?? '';
  add(
    'lists of children differ',
    paths.filter((path) => childrenOf(was, path) !== childrenOf(is, path)),
  );
  if (was.ephemerals !== is.ephemerals) {
    out.push(`ephemerals: ${was.ephemerals.length} chars were, ${is.ephemerals.length} are`);
  }
  if (was.sessions.join() !== is.sessions.join()) {
    out.push(`sessions: ${was.sessions.join()} were, ${is.sessions.join()} are`);
  }
  for (const name of DATA_NUMBERS) {
    if (was.numbers[name] === is.numbers[name]) continue;
    out.push(`${name}: ${was.numbers[name]} was, ${is.numbers[name]} is`);
  }
  if (was.descendantCount !== is.descendantCount) {
    out.push(`getAllChildrenNumber: ${was.descendantCount} was, ${is.descendantCount} is`);
  }
  add(
    'digests differ',
    [...was.digests]
      .filter(([zxid, digest]) => (is.digests.get(zxid) ?? digest) !== digest)
      .map(([zxid, digest]) => `${zxid}: ${digest} was, ${is.digests.get(zxid)} is`),
  );
  return out;
}

function differing(was: ServerState, is: ServerState, part: 'data' | 'acl'): readonly string[] {
  const out: string[] = [];
  for (const [path, node] of was.nodes) {
    const other = is.nodes.get(path);
    if (other === undefined || node[part].equals(other[part])) continue;
    out.push(`${JSON.stringify(path)} ${shown(node[part])} was, ${shown(other[part])} is`);
  }
  return out;
}

/** Returns a reply in hex: its length, its beginning, and the Stat at its end. */
function shown(answer: Buffer): string {
  const stat = readStat(new JuteReader().reset(answer, answer.length - STAT_BYTES));
  const text = JSON.stringify(stat, (_, value) =>
    value !== null && typeof value === 'object' && 'hi' in value
      ? `${value.hi.toString(16)}:${(value.lo >>> 0).toString(16)}`
      : value,
  );
  return `${answer.subarray(0, Math.min(60, answer.length - STAT_BYTES)).toString('hex')} ${text}`;
}
