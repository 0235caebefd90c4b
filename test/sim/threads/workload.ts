import { createHash } from 'node:crypto';
import type { ACL } from '../../../protocol/generated/data.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../protocol/permission.ts';
import { AddWatchMode } from '../../../protocol/watch-event.ts';
import type { Random } from '../../support/random.ts';
import { drawValueBytes, pathsDownTo } from '../../support/shapes.ts';
import * as requests from '../../support/vectors/requests.ts';
import { FIRST_BUCKETS, GUARDED, OPEN, type Profile } from './profile.ts';

/** An operation, and its path or user. */
export type Request = readonly [operation: requests.Operation, path: string];

export const ADDRESSES = ['127.0.0.1', '127.0.0.2'] as const;
export const READS: readonly number[] = [
  OpCode.getData,
  OpCode.exists,
  OpCode.getChildren,
  OpCode.getChildren2,
];
const USERS = ['alice', 'bob'];

/** Returns the id that a client has after it has authenticated as `user`. */
export function digestOf(user: string): string {
  return `${user}:${createHash('sha1').update(`${user}:secret`).digest('base64')}`;
}

/** Returns the first requests of a client. */
export function drawOpening(profile: Profile, random: Random, isFirst: boolean): Request[] {
  const opening: Request[] = [];
  // A client that skips a required authentication is disconnected.
  if (random.chance(profile.requiresAuth ? 75 : 50)) opening.push(drawAuth(random));
  else if (profile.requiresAuth) return [drawRead(profile, random)];
  const ancestors = profile.parents.flatMap(pathsDownTo);
  opening.push(createAll(ancestors));
  if (isFirst) {
    const fillCount = FIRST_BUCKETS - 6 - ancestors.length - profile.siblings.length;
    const others = Array.from({ length: profile.fillsIndex ? fillCount : 0 }, (_, i) => `/n${i}`);
    opening.push(createAll([...profile.siblings, ...others]));
  }
  opening.push(drawCreate(profile, random, random.pick(profile.changed)));
  if (random.chance(60)) {
    opening.push([requests.addWatch(OPEN, AddWatchMode.PERSISTENT_RECURSIVE), OPEN]);
  }
  return opening;
}

/** Returns requests that a client sends together. */
export function drawBurst(profile: Profile, random: Random): Request[] {
  const hasWrites = random.chance(profile.writePercent);
  if (profile.exchanged !== null && random.chance(50)) {
    return hasWrites
      ? drawExchanges(profile, profile.exchanged, random)
      : drawRefresh(profile, random);
  }
  return Array.from({ length: random.pick([1, 1, 2, 3, 6]) }, () =>
    hasWrites && random.chance(70) ? drawWrite(profile, random) : drawRead(profile, random),
  );
}

/** Returns the reads with which a cache refreshes the open parent. */
function drawRefresh({ parents: [parent] }: Profile, random: Random): Request[] {
  const ops = [OpCode.getData, random.pick(READS.slice(2)), OpCode.getChildren2];
  return ops.map((op) => [requests.read(op, parent), parent]);
}

/** Returns writes that create a child of the open parent, and then give its slot to `other`. */
function drawExchanges({ changed }: Profile, other: string, random: Random): Request[] {
  const child = random.pick(changed.filter((path) => path.startsWith(OPEN)));
  const exchange = requests.multi(OpCode.multi, [requests.remove(child), requests.create(other)]);
  const [remove, create] = [requests.remove(other), requests.create(child)];
  return random.chance(50)
    ? [[exchange, child]]
    : [
        [remove, other],
        [create, child],
      ];
}

function drawRead({ parents, changed }: Profile, random: Random): Request {
  const isList = random.chance(20);
  const path = isList && random.chance(70) ? random.pick(parents) : random.pick(changed);
  const ops = isList ? READS.slice(2) : [OpCode.getData, OpCode.getData, OpCode.exists];
  return [requests.read(random.pick(ops), path), path];
}

function drawWrite(profile: Profile, random: Random): Request {
  const path = random.pick(profile.changed);
  const set = (path: string) => requests.setData(path, drawData(profile, random));
  return random.weighted<() => Request>([
    [8, () => [set(path), path]],
    [5, () => drawCreate(profile, random, path)],
    [2, () => [requests.remove(path), path]],
    [2, () => [requests.multi(OpCode.multi, [set(path), set(random.pick(profile.changed))]), path]],
    [path.startsWith(GUARDED) ? 10 : 0, () => [requests.setAcl(path, drawAcl(random)), path]],
    [1, () => drawAuth(random)],
    [profile.fillsIndex ? 4 : 0, () => [requests.create(`/${random.next()}`), '/']],
  ])();
}

function drawCreate(profile: Profile, random: Random, path: string): Request {
  const acl = path.startsWith(GUARDED) ? drawAcl(random) : OPEN_ACL_UNSAFE;
  return [requests.create(path, { data: drawData(profile, random), acl }), path];
}

function createAll(paths: readonly string[]): Request {
  const creates = paths.map((path) => requests.create(path));
  return [requests.multi(OpCode.multi, creates), '/'];
}

function drawAuth(random: Random): Request {
  const user = random.pick(USERS);
  return [requests.auth('digest', `${user}:secret`), user];
}

/** Returns one of a few lists. Few nodes use them, so the tree often removes and adds them. */
function drawAcl(random: Random): readonly ACL[] {
  if (random.chance(15)) return OPEN_ACL_UNSAFE;
  const reader = random.pick([
    ...USERS.map((user) => ({ scheme: 'digest', id: digestOf(user) })),
    ...ADDRESSES.map((id) => ({ scheme: 'ip', id })),
  ]);
  return [
    { perms: Permission.READ, id: reader },
    { perms: Permission.WRITE | Permission.ADMIN, id: { scheme: 'world', id: 'anyone' } },
  ];
}

/** Returns data of one letter. Equal lengths are frequent, so that blocks change in place. */
function drawData({ maxDataBytes }: Profile, random: Random): string {
  const lengths = [
    maxDataBytes,
    maxDataBytes >> 2,
    maxDataBytes >> 2,
    drawValueBytes(random, maxDataBytes),
  ];
  return String.fromCharCode(random.between(0x41, 0x7a)).repeat(random.pick(lengths));
}
