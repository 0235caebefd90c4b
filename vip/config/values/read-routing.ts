import { nearestName } from '../../../lib/nearest-name.ts';
import type { Diagnostics, SourceLocation } from '../diagnostics.ts';
import { ipv4Number, ipv4Text, isLinkLocal, parseIp, parsePrefixLength } from '../ip-address.ts';
import type { RoutingEntry } from '../model.ts';
import type { Section } from '../section.ts';
import { type Statement, statementText } from '../statement.ts';

/** Priority of the first rule that names none; each further one gets 1 less, as in keepalived. */
const FIRST_RULE_PRIORITY = 16_384;

// No pattern admits a blank, a quote, `#` or `\`, which have a meaning for `ip -batch`.
const NUMBER = /^(?:\d{1,10}|0x[\da-f]{1,8})$/i;
const NAME = /^\w[\w.-]*$/;
const DEVICE = /^[\w.@+-]{1,15}$/;
const TIME = /^\d+(?:\.\d+)?(?:s|ms|secs?|msecs?)?$/;
const RANGE = /^\d+(?:-\d+)?$/;
const PAIR = /^\w+(?:\/\w+)?$/;

/** An option with one value: the word that `ip` has for it, and the form of the value. */
type Option = readonly [word: string, value: RegExp];

/** Each of `names` is a word of keepalived, or `keepalived's=ip's`. */
function options(value: RegExp, names: string): readonly (readonly [string, Option])[] {
  return names.split(' ').map((pair) => {
    const [name = '', word = name] = pair.split('=');
    return [name, [word, value]];
  });
}

const ROUTE_OPTIONS: ReadonlyMap<string, Option> = new Map([
  ...options(DEVICE, 'dev oif=dev vrf'),
  ...options(NAME, 'table scope tos dsfield=tos congctl'),
  ...options(NUMBER, 'metric priority=metric preference=metric expires mtu hoplimit advmss weight'),
  ...options(NUMBER, 'reordering window cwnd ssthresh initcwnd initrwnd'),
  ...options(/^[01]$/, 'quickack fastopen_no_cookie'),
  ...options(TIME, 'rtt rttvar rto_min'),
  ...options(PAIR, 'realms'),
  ...options(/^ecn$/, 'features'),
  ...options(/^(?:low|medium|high|\d)$/, 'pref'),
  ...options(/^(?:enabled|disabled)$/, 'ttl-propagate'),
]);
const LOCKABLE = /^(?:mtu|advmss|rtt|rttvar|reordering|cwnd|ssthresh|rto_min|congctl)$/;
const ROUTE_TYPE =
  /^(?:unicast|local|broadcast|anycast|multicast|blackhole|unreachable|prohibit|throw)$/;

const RULE_OPTIONS: ReadonlyMap<string, Option> = new Map([
  ...options(DEVICE, 'iif dev=iif oif'),
  ...options(NAME, 'table lookup=table tos dsfield=tos ipproto'),
  ...options(NAME, 'suppress_ifgroup sup_group=suppress_ifgroup'),
  ...options(NUMBER, 'priority preference=priority order=priority pref=priority prio=priority'),
  ...options(NUMBER, 'goto suppress_prefixlength sup_pl=suppress_prefixlength tunnel-id=tun_id'),
  ...options(PAIR, 'fwmark realms'),
  ...options(RANGE, 'uidrange sport dport'),
]);
const RULE_ACTION = /^(?:table|goto|l3mdev|nop|blackhole|unreachable|prohibit)$/;

/** A line that is no route or rule. */
class LineError extends Error {
  readonly remedy: string;

  constructor(why: string, remedy: string) {
    super(why);
    this.remedy = remedy;
  }
}

/** Reads the routes and rules of one file, whose rules without a priority share a counter. */
export class RoutingReader {
  readonly #nextPriority = { 4: FIRST_RULE_PRIORITY, 6: FIRST_RULE_PRIORITY };

  /** Returns the routes of a block, followed by its rules. Warns of the lines that it skips. */
  read(section: Section, prefix: 'virtual' | 'static'): readonly RoutingEntry[] {
    const { diagnostics } = section;
    const lines = (word: string): readonly Statement[] => section.items(word, () => false);
    return [
      ...lines(`${prefix}_routes`).flatMap((it) => readLine(it, diagnostics, readRoute)),
      ...lines(`${prefix}_rules`).flatMap((it) =>
        readLine(it, diagnostics, (line) =>
          readRule(line, (family) => this.#nextPriority[family]--),
        ),
      ),
    ];
  }
}

function readLine(
  statement: Statement,
  diagnostics: Diagnostics,
  read: (line: Line) => RoutingEntry,
): readonly RoutingEntry[] {
  try {
    return [read(new Line(statement, diagnostics))];
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    diagnostics.warn(statement.place, {
      what: `${statementText(statement)} cannot be set: ${error.message}`,
      instead: 'the line is skipped',
      remedy: error.remedy,
    });
    return [];
  }
}

/** The words of a line, which are taken one after the other. Methods throw `LineError`. */
class Line {
  readonly place: SourceLocation;
  /** False after `no_track`. */
  isTracked = true;
  readonly #words: string[];
  readonly #diagnostics: Diagnostics;
  #family: 4 | 6 | null = null;

  constructor({ word, values, place }: Statement, diagnostics: Diagnostics) {
    this.place = place;
    this.#words = [word, ...values];
    this.#diagnostics = diagnostics;
  }

  /** The family of the words so far; IPv4 if they fit both. */
  get family(): 4 | 6 {
    return this.#family ?? 4;
  }

  /** Takes the next word, after those that routes and rules share; null at the end. */
  next(): string | null {
    for (;;) {
      this.#takeFamily();
      const word = this.#words.shift() ?? null;
      if (word === 'no_track') this.isTracked = false;
      else if (word === 'track_group') this.#value(word);
      else if (word === 'protocol' || word === 'proto') this.#skipProtocol(this.#value(word));
      else return word;
    }
  }

  /** Takes the value of an option, and returns the words for `ip`. */
  option(name: string, table: ReadonlyMap<string, Option>): readonly [string, string] {
    const option = table.get(name);
    if (option === undefined) throw unknownWord(name, table);
    const [word, pattern] = option;
    const isLocked = LOCKABLE.test(word) && this.#words[0] === 'lock';
    if (isLocked) this.#words.shift();
    const value = this.#value(name);
    if (!pattern.test(value) || (pattern === NUMBER && Number(value) >= 2 ** 32)) {
      throw new LineError(`${value} is no value for ${name}`, 'correct the value');
    }
    return [word, isLocked ? `lock ${value}` : value];
  }

  /** Takes the address that follows the word `name`. */
  address(name: string): string {
    this.#takeFamily();
    const value = this.#value(name);
    const ip = parseIp(value.replace(/\/\d+$/, ''));
    if (ip === null) throw new LineError(`${value} is no address`, `write one after ${name}`);
    this.#setFamily(ip.family);
    return ip.text;
  }

  /** Takes the network that follows the word `name`, see `toNetwork`. */
  network(name: string): string {
    const value = this.#value(name);
    const network = this.toNetwork(value);
    if (network !== null) return network;
    throw new LineError(`${value} is no network`, 'write one such as 10.0.0.0/24');
  }

  /** Returns a network as in `10.0.0.0/24`, or `default`; null if the word is none. */
  toNetwork(word: string): string | null {
    if (word === 'default6') this.#setFamily(6);
    if (/^(?:default6?|any|all)$/.test(word)) return 'default';
    const [written = '', prefix, ...extra] = word.split('/');
    const ip = parseIp(written);
    if (ip === null || extra.length > 0) return null;
    const length = prefix === undefined ? undefined : parsePrefixLength(prefix, ip.family);
    if (length === null) return null;
    this.#setFamily(ip.family);
    if (length === 0) return 'default';
    return `${ip.text}/${length ?? (ip.family === 4 ? 32 : 128)}`;
  }

  /** Warns that a later destination in the line replaces `earlier`. */
  warnOfSecondDestination(earlier: string, later: string): void {
    this.#diagnostics.warn(this.place, {
      what: `a route has two destinations, ${earlier} and ${later}`,
      instead: `there is no route to ${earlier}, and its options count for ${later}`,
      remedy: 'write each route in a line of its own, and a netmask as in 10.0.0.0/24',
    });
  }

  #value(name: string): string {
    const value = this.#words.shift();
    if (value === undefined) throw new LineError(`${name} has no value`, 'add the value');
    return value;
  }

  #takeFamily(): void {
    while (/^inet6?$/.test(this.#words[0] ?? '')) {
      this.#setFamily(this.#words.shift() === 'inet' ? 4 : 6);
    }
  }

  #setFamily(family: 4 | 6): void {
    this.#family ??= family;
    if (this.#family !== family) throw new LineError('it mixes IPv4 and IPv6', 'use one family');
  }

  #skipProtocol(protocol: string): void {
    this.#diagnostics.warn(this.place, {
      what: `protocol ${protocol} cannot be chosen`,
      instead: 'okapi vip marks its routes and rules with a protocol of its own',
      keepalived: 'does the same, except with no_track',
      remedy: 'remove it, and adapt the filters of routing daemons',
    });
  }
}

function unknownWord(word: string, table: ReadonlyMap<string, Option>): LineError {
  if (word === 'encap' || word === 'as') {
    return new LineError(`okapi vip does not support ${word}`, 'set it in notify_master');
  }
  if (/^(?:ip|route|rule)$/.test(word)) {
    return new LineError(`${word} belongs to a command`, 'remove ip route add or ip rule add');
  }
  if (/^(?:netmask|mask)$/.test(word)) {
    return new LineError(`${word} is no option`, 'write the network as in 10.0.0.0/24');
  }
  if (/^\d+\.|:/.test(word)) {
    return new LineError(`${word} is no valid network here`, 'write one such as to 10.0.0.0/24');
  }
  const meant = nearestName(word, [...table.keys(), 'via', 'src', 'from', 'default', 'no_track']);
  const remedy = meant === undefined ? 'correct or remove it' : `did you mean ${meant}?`;
  return new LineError(`${word} is no network and no option`, remedy);
}

function readRoute(line: Line): RoutingEntry {
  const route = new Map<string, string>();
  const hops: Map<string, string>[] = [];
  const alternatives: string[] = [];
  let verb: RoutingEntry['verb'] = 'prepend';
  let type = 'unicast';
  let destination: string | null = null;
  for (let word = line.next(); word !== null; word = line.next()) {
    const hop = hops.at(-1) ?? route;
    if (word === 'add' || word === 'prepend' || word === 'append') verb = word;
    else if (word === 'nexthop') hops.push(new Map());
    else if (word === 'via' || word === 'gw') hop.set('via', line.address(word));
    else if (word === 'or') alternatives.push(line.address(word));
    else if (word === 'src') route.set('src', line.address(word));
    else if (word === 'from') route.set('from', line.network(word));
    else if (word === 'onlink') hop.set('onlink', '');
    else if (ROUTE_TYPE.test(word)) type = word;
    else if (ROUTE_OPTIONS.has(word)) {
      const [name, value] = line.option(word, ROUTE_OPTIONS);
      (/^(?:dev|weight|realms)$/.test(name) ? hop : route).set(name, value);
    } else if (word !== 'to') {
      const network = line.toNetwork(word);
      if (network === null) throw unknownWord(word, ROUTE_OPTIONS);
      if (destination !== null && destination !== network) {
        line.warnOfSecondDestination(destination, network);
      }
      destination = network;
    }
  }
  if (destination === null) throw new LineError('it has no destination', 'add one, or default');
  if (route.has('weight')) throw new LineError('weight follows no nexthop', 'remove it');
  const { family, place, isTracked } = line;
  if (route.has('from') && family === 4) throw new LineError('from needs IPv6', 'use src');
  const device = route.get('dev');
  if (alternatives.length > 0) {
    const first = route.get('via');
    if (first === undefined) throw new LineError('or follows no gateway', 'add via');
    for (const gateway of [first, ...alternatives]) hops.push(new Map([['via', gateway]]));
    route.delete('via');
    // The kernel refuses an interface beside next hops, unless the first one has it too.
    route.delete('dev');
    if (device !== undefined) for (const hop of hops) hop.set('dev', device);
  }
  if (family === 4) checkHostBits(destination);
  if (type === 'unicast') for (const hop of hops.length > 0 ? hops : [route]) checkNextHop(hop);
  // keepalived's default; `ip` would choose `link` for a route without a gateway.
  if (family === 4 && type === 'unicast' && !route.has('scope')) route.set('scope', 'global');
  return {
    kind: 'route',
    family,
    verb,
    selector: [type, destination, ...wordsOf(route)].join(' '),
    nexthops: hops.map((hop) => ['nexthop', ...wordsOf(hop)].join(' ')),
    trackedDevice: isTracked ? (device ?? null) : null,
    place,
  };
}

/** Throws if an IPv4 destination has bits set after its prefix, which the kernel refuses. */
function checkHostBits(destination: string): void {
  if (destination === 'default') return;
  const [ip = '', length] = destination.split('/');
  const address = ipv4Number(ip);
  const hostBits = address % 2 ** (32 - Number(length));
  if (hostBits === 0) return;
  throw new LineError(
    `${destination} has host bits`,
    `write ${ipv4Text(address - hostBits)}/${length} for the network, or ${ip} for the host`,
  );
}

/** Throws if the kernel cannot find the interface of a next hop, whatever its other routes are. */
function checkNextHop(hop: ReadonlyMap<string, string>): void {
  if (hop.has('dev')) return;
  const gateway = hop.get('via');
  if (gateway === undefined) {
    throw new LineError('it has no gateway and no interface', 'add via ADDRESS or dev INTERFACE');
  }
  if (isLinkLocal(gateway)) {
    throw new LineError(`the gateway ${gateway} is link-local`, 'add dev INTERFACE');
  }
}

function readRule(line: Line, nextPriority: (family: 4 | 6) => number): RoutingEntry {
  const rule = new Map<string, string>();
  for (let word = line.next(); word !== null; word = line.next()) {
    if (word === 'from' || word === 'to') {
      const network = line.network(word);
      if (network !== 'default') rule.set(word, network);
    } else if (/^(?:not|l3mdev|nop|blackhole|unreachable|prohibit)$/.test(word)) rule.set(word, '');
    else if (word !== 'type') rule.set(...line.option(word, RULE_OPTIONS));
  }
  if ([...rule.keys()].filter((word) => RULE_ACTION.test(word)).length !== 1) {
    throw new LineError('it needs exactly one action', 'write one such as table 100');
  }
  const { family, place, isTracked } = line;
  // Without a priority, the kernel would add the rule again at each repair.
  if (!rule.has('priority')) rule.set('priority', String(nextPriority(family)));
  return {
    kind: 'rule',
    family,
    verb: 'add',
    selector: wordsOf(rule).join(' '),
    nexthops: [],
    trackedDevice: isTracked ? (rule.get('iif') ?? null) : null,
    place,
  };
}

/** Returns options in a fixed order, so that the same route has the same text. */
function wordsOf(values: ReadonlyMap<string, string>): readonly string[] {
  return [...values].map(([word, value]) => `${word} ${value}`.trim()).sort();
}
