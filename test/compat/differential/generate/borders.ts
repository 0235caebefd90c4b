/** Fixed steps at borders that random ones rarely meet. */
import { OpCode } from '../../../../protocol/op-code.ts';
import { QUOTA_PATH } from '../../../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../../protocol/permission.ts';
import type { Request, Step } from '../step.ts';
import { ROOT } from './pools.ts';
import { request } from './requests.ts';

const QUOTA_TEXTS: readonly (string | null)[] = [
  ...[null, '', ',', ';,', 'x', '=', '=1', 'count', 'count=', 'count==', 'count==x', 'count=1=x'],
  ...[',count=1', 'count=1,', 'count=1;;bytes=2', 'count=1,x', 'count= 1', 'count=1\n', ' é=1'],
  ...['count=+1', 'count=-', 'count=1.5', 'count=0x1', `count=${'0'.repeat(30)}1`],
  ...['7', '8', '9'].flatMap((it) => [`a=922337203685477580${it}`, `a=-922337203685477580${it}`]),
];

/** Returns steps for any profile. */
export function borderSteps(): Step[] {
  return [create(ROOT, ''), ...multiReads(), ...quotaWrites(), ...unreadableWatch()].map(
    (made) => ({ kind: 'request', slot: 0, request: made, pieces: 1 }),
  );
}

/** The profiles limit a multiRead to 4 reads and 200 bytes, or to 1000 reads, or not at all. */
function multiReads(): Request[] {
  const [a, b] = [`${ROOT}/a`, `${ROOT}/b`];
  const reads = (...ops: Request[]): Request => multi(OpCode.multiRead, ops);
  const data = (path: string | null): Request => read(OpCode.getData, path);
  const names = read(OpCode.getChildren, b);
  return [
    ...[a, b, `${b}/é€`, `${b}/${'n'.repeat(130)}`].map((path) => create(path, null)),
    ...[4, 5, 1000, 1001].map((count) => reads(...Array(count).fill(data(a)))),
    ...[4, 5].map((count) => reads(...Array(count).fill(set(a, '')))),
    // The names count 140.
    ...[60, 61, 100, 101, 200, 201].flatMap((bytes) => [
      set(a, 'x'.repeat(bytes)),
      reads(data(a), names),
      reads(names, data('/missing'), data(a)),
      reads(data(a), data(a), data(b), data(null)),
    ]),
  ];
}

function quotaWrites(): Request[] {
  const folder = `${QUOTA_PATH}${ROOT}`;
  const writes = ['zookeeper_stats', 'zookeeper_limits'].flatMap((name) => {
    const path = `${folder}/${name}`;
    return [
      create(`${QUOTA_PATH}/${name}`, 'count=1'),
      create(`${QUOTA_PATH}/missing/${name}`, 'x'),
      create(`${ROOT}/${name}`, 'x'),
      create(`${folder}/my_${name}`, 'x'),
      ...[null, 'x'].map((text) => create(path, text)),
      multi(OpCode.multi, [create(path, ''), set(path, 'x')]),
      ...['', 'x'].map((text) => create(path, text)),
      set(path, 'x', 7),
      ...QUOTA_TEXTS.map((text) => set(path, text)),
    ];
  });
  return [create(folder, null), ...writes];
}

function unreadableWatch(): Request[] {
  const path = `${ROOT}/c`;
  const acl = OPEN_ACL_UNSAFE.map(({ id }) => ({ id, perms: Permission.WRITE }));
  return [
    request(OpCode.create, { record: 'Create', value: { path, data: null, acl, flags: 0 } }),
    request(OpCode.setWatches, {
      record: 'SetWatches',
      relativeZxid: { at: 'last', plus: -1 },
      lists: [[path], [path], [path]],
    }),
  ];
}

function create(path: string, text: string | null): Request {
  const value = { path, data: toData(text), acl: OPEN_ACL_UNSAFE, flags: 0 };
  return request(OpCode.create, { record: 'Create', value });
}

function set(path: string, text: string | null, version = -1): Request {
  const value = { path, data: toData(text), version };
  return request(OpCode.setData, { record: 'SetData', value });
}

function read(op: number, path: string | null): Request {
  return request(op, { record: 'PathAndWatch', value: { path, watch: false } });
}

function multi(type: number, requests: readonly Request[]): Request {
  const ops = requests.map(({ op, body }) => ({ type: op, err: -1, body }));
  return request(type, { record: 'Multi', ops, end: { kind: 'header', type: -1, err: -1 } });
}

function toData(text: string | null): Buffer | null {
  return text === null ? null : Buffer.from(text);
}
