import type { ReconfigRequest } from '../../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE, int64FromNumber } from '../../../protocol/int64.ts';

/**
 * A reconfig request by what is special about it, and the error in an ensemble of three with
 * `standaloneEnabled=true`. `%1` to `%3` are the lines of the members.
 */
export type ReconfigCase = readonly [
  what: string,
  error: string,
  request: Partial<ReconfigRequest>,
];

const NEW = 'server.4=127.0.0.1:21001:21002';

/** Requests without an effect, because each is invalid, or the client may not write. */
export const REJECTED: readonly ReconfigCase[] = [
  ['nothing', 'NOAUTH', {}],
  ['a version of the past', 'BADVERSION', { curConfigId: int64FromNumber(7) }],
  [
    'a version of the past, and nonsense',
    'BADVERSION',
    { curConfigId: int64FromNumber(7), leavingServers: 'x' },
  ],
  ['leaving: a word', 'MARSHALLINGERROR', { leavingServers: 'one' }],
  ['leaving: nobody known', 'NOAUTH', { leavingServers: '9' }],
  ['leaving: white space and empty entries', 'NOAUTH', { leavingServers: ' 1 ,, ' }],
  ['leaving: two of three', 'BADARGUMENTS', { leavingServers: '1,2' }],
  ['leaving: all', 'BADARGUMENTS', { leavingServers: '1,2,3' }],
  ['joining: a line', 'NOAUTH', { joiningServers: `${NEW};21003` }],
  ['joining: no client port', 'BADARGUMENTS', { joiningServers: NEW }],
  ['joining: no id', 'MARSHALLINGERROR', { joiningServers: 'server.=a:1:2;3' }],
  ['joining: a word as id', 'MARSHALLINGERROR', { joiningServers: 'server.x=a:1:2;3' }],
  ['joining: another key', 'NOAUTH', { joiningServers: 'anything.4=127.0.0.1:21001:21002;21003' }],
  ['joining: only a number', 'NOAUTH', { joiningServers: '4=127.0.0.1:21001:21002;21003' }],
  ['joining: no line', 'BADARGUMENTS', { joiningServers: 'server.4' }],
  ['joining: two equal signs', 'BADARGUMENTS', { joiningServers: 'server.4=a=b' }],
  ['joining: one port', 'BADARGUMENTS', { joiningServers: 'server.4=a:1;3' }],
  ['joining: a word as port', 'BADARGUMENTS', { joiningServers: 'server.4=a:1:x;3' }],
  ['joining: a port out of range', 'MARSHALLINGERROR', { joiningServers: 'server.4=a:1:70000;3' }],
  [
    'joining: a client port out of range',
    'MARSHALLINGERROR',
    { joiningServers: 'server.4=a:1:2;70000' },
  ],
  ['joining: the same port twice', 'BADARGUMENTS', { joiningServers: 'server.4=a:1:1;3' }],
  ['joining: an unknown role', 'BADARGUMENTS', { joiningServers: 'server.4=a:1:2:king;3' }],
  ['joining: two addresses', 'BADARGUMENTS', { joiningServers: 'server.4=a:1:2|b:1:2;3' }],
  ['joining: only a TLS port', 'NOAUTH', { joiningServers: 'server.4=a:1:2;;4' }],
  ['joining: empty client ports', 'BADARGUMENTS', { joiningServers: 'server.4=a:1:2;;' }],
  ['joining: two client addresses', 'NOAUTH', { joiningServers: 'server.4=a:1:2;3;4' }],
  [
    'joining: a common port on another address than loopback',
    'BADARGUMENTS',
    { joiningServers: 'server.4=10.9.9.9:1:2;3,server.5=10.9.9.9:4:2;5' },
  ],
  ['joining: too many without a connection', 'NEWCONFIGNOQUORUM', { joiningServers: many(4, 9) }],
  ['members: an empty text', 'BADARGUMENTS', { newMembers: '' }],
  ['members: those there are', 'NOAUTH', { newMembers: '%1,%2,%3' }],
  ['members: with line breaks', 'NOAUTH', { newMembers: '%1\n%2\n# nobody else\n' }],
  ['members: one', 'BADARGUMENTS', { newMembers: '%1' }],
  ['members: one and an observer', 'MARSHALLINGERROR', { newMembers: `%1,${NEW}:observer` }],
  ['members: only an observer', 'MARSHALLINGERROR', { newMembers: `${NEW}:observer` }],
  ['members: another key', 'BADARGUMENTS', { newMembers: '%1,%2,tickTime=5' }],
  ['members: a version', 'NOAUTH', { newMembers: '%1,%2,version=5' }],
  ['members: a word as id', 'MARSHALLINGERROR', { newMembers: '%1,%2,server.x=a:1:2' }],
  ['members: a line without ports', 'BADARGUMENTS', { newMembers: '%1,%2,server.4=a' }],
  ['members: without a connection', 'NEWCONFIGNOQUORUM', { newMembers: `%1,${many(4, 6)}` }],
  ['members: groups', 'NOAUTH', { newMembers: '%1,%2,%3,group.1=1:2,group.2=3,weight.1=2' }],
  ['members: a server in no group', 'BADARGUMENTS', { newMembers: '%1,%2,%3,group.1=1:2' }],
  [
    'members: a server in two groups',
    'BADARGUMENTS',
    { newMembers: '%1,%2,%3,group.1=1:2,group.2=2:3' },
  ],
  [
    'members: a word as weight',
    'MARSHALLINGERROR',
    { newMembers: '%1,%2,%3,group.1=1:2:3,weight.1=x' },
  ],
  ['members, and joining', 'BADARGUMENTS', { newMembers: '%1', joiningServers: `${NEW};21003` }],
];

function many(first: number, last: number): string {
  const lines: string[] = [];
  for (let sid = first; sid <= last; sid++) {
    lines.push(`server.${sid}=127.0.0.1:${21_000 + sid}:${22_000 + sid};${23_000 + sid}`);
  }
  return lines.join();
}

/** Returns the whole request, with the lines of the members. */
export function requestOf(
  request: Partial<ReconfigRequest>,
  lines: ReadonlyMap<number, string>,
): ReconfigRequest {
  const newMembers =
    request.newMembers?.replace(/%(\d)/g, (_, sid) => lines.get(Number(sid)) ?? '') ?? null;
  return {
    joiningServers: null,
    leavingServers: null,
    curConfigId: INT64_MINUS_ONE,
    ...request,
    newMembers,
  };
}
