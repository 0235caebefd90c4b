import type { SourceLocation } from './diagnostics.ts';

/**
 * What a `keepalived.conf` says, with every default filled in. Parts that cannot run are absent,
 * and a `Diagnostic` names each of them.
 */
export type VipConfig = {
  readonly okapi: OkapiSettings;
  readonly global: GlobalSettings;
  readonly instances: readonly VrrpInstance[];
  readonly syncGroups: readonly SyncGroup[];
  /** Checks that at least one instance or group tracks. */
  readonly checks: readonly TrackedCheck[];
  readonly virtualServers: readonly VirtualServer[];
  readonly static: StaticSettings;
};

/** What the machine has while `okapi vip` runs, with or without a lease. */
export type StaticSettings = {
  readonly addresses: readonly VirtualAddress[];
  readonly routing: readonly RoutingEntry[];
};

/** Lines `@okapi WORD VALUE`, which keepalived skips. */
export type OkapiSettings = {
  /** Connect string, as in `zk1:2181,zk2:2181/chroot`; null if the file names none. */
  readonly ensemble: string | null;
  /** Separates networks that use the same private addresses; empty by default. */
  readonly site: string;
  readonly onEnsembleLoss: 'release' | 'ask_peers';
  /** How notify scripts run. */
  readonly notify: NotifyMode;
  readonly smtpUser: string | null;
  readonly smtpPasswordFile: string | null;
  readonly smtpTls: 'off' | 'starttls' | 'implicit';
  /** `none`: the kernel does not silence a stopped agent, which may answer once more. */
  readonly fence: 'nftables' | 'none';
  /**
   * How long the agent waits for VRRP advertisements when a machine without a lease answers for an
   * address; null for as long as a VRRP backup would.
   */
  readonly conflictWaitMs: number | 'forever' | null;
  /** Where Prometheus reads the metrics; null for nowhere. A null host means all interfaces. */
  readonly metrics: { readonly host: string | null; readonly port: number } | null;
};

/** `once`: as under keepalived. `retry`: one at a time, and again until they exit with 0. */
export type NotifyMode = 'once' | 'retry';

export type GlobalSettings = {
  /** Name of this machine in mails; by default the host name. */
  readonly routerId: string;
  readonly mail: MailSettings;
  /** Whether scripts that non-root users can change are refused. */
  readonly enableScriptSecurity: boolean;
  /** Pause between two announcements of an IPv4 address. */
  readonly garpIntervalMs: number;
  /** Pause between two announcements of an IPv6 address. */
  readonly gnaIntervalMs: number;
  /** Time after the start of the agent in which no instance takes its addresses. */
  readonly startupDelayMs: number;
  /** Time after the boot of the machine in which no instance takes its addresses. */
  readonly delayAfterBootMs: number;
  readonly fifos: readonly FifoSettings[];
  /** Whether the FIFOs get the changes of priorities, unless an instance or its group decides. */
  readonly notifiesPriority: boolean;
  /** Whether the FIFOs get all states again after a reload. */
  readonly writesStatesOnReload: boolean;
};

/** A named pipe that gets a line for each change. */
export type FifoSettings = {
  readonly path: string;
  /** Changes of instances and groups (`vrrp`), of virtual and real servers (`lvs`), or both. */
  readonly events: 'all' | 'vrrp' | 'lvs';
  /** Owner if the FIFO has to be created; null for the default user of scripts. */
  readonly owner: ScriptUser | null;
  /** Program that reads the FIFO; null if the agent starts none. */
  readonly script: Command | null;
};

export type MailSettings = {
  /** Recipients; no mail is sent if there are none. */
  readonly to: readonly string[];
  readonly from: string;
  readonly host: string;
  readonly port: number;
  readonly connectTimeoutMs: number;
  readonly heloName: string;
};

export type VrrpInstance = {
  readonly name: string;
  /** Null if the file names none. */
  readonly interface: string | null;
  /** Null if the file names none; `okapi vip` does not need it. */
  readonly virtualRouterId: number | null;
  /** 1 to 255; 255 does not change with `trackers`. */
  readonly priority: number;
  /** Whether the instance asks for its addresses at once when it starts. */
  readonly startsAsMaster: boolean;
  readonly advertIntervalMs: number;
  /** Lease time: three times `advertIntervalMs`, at least a second. */
  readonly leaseMs: number;
  /** The first eight characters of `auth_pass`, as in keepalived; null if there is none. */
  readonly password: string | null;
  /** Empty if scripts do all the work, as in clouds. */
  readonly addresses: readonly VirtualAddress[];
  /** `virtual_routes`, then `virtual_rules`. */
  readonly routing: readonly RoutingEntry[];
  /** Whether packets to the addresses themselves are dropped. Never with priority 255. */
  readonly noAccept: boolean;
  /** Whether the instance leaves the addresses to a holder of lower priority. */
  readonly nopreempt: boolean;
  /** Time after the start, or after a fault, before it takes them from such a holder. */
  readonly preemptDelayMs: number;
  readonly trackers: readonly Tracker[];
  readonly unicastSourceIp: string | null;
  /** Machines that `ask_peers` asks. */
  readonly unicastPeers: readonly string[];
  /** Groups to which keepalived sends its advertisements, by the family of the first address. */
  readonly multicastGroups: Readonly<Record<4 | 6, string>>;
  readonly notify: NotifyCommands;
  /** Whether each change is mailed. */
  readonly smtpAlert: boolean;
  /** Whether the FIFOs get the changes of its priority; null if the group or the file decides. */
  readonly notifiesPriority: boolean | null;
  readonly announcements: Announcements;
  readonly place: SourceLocation;
  /** Places of the words inside the block. The last one counts if a word is repeated. */
  readonly places: ReadonlyMap<string, SourceLocation>;
};

/** Announcements of an address by the machine that holds it. */
export type Announcements = {
  /** Time between the first ones and the second ones. */
  readonly delayMs: number;
  /** Number of announcements each time. */
  readonly repeat: number;
  /** Time between the later ones; 0 if the file leaves it to the agent. */
  readonly refreshMs: number;
  readonly refreshRepeat: number;
};

export type VirtualAddress = {
  /** Canonical text without the prefix length, as in `10.0.0.1` and `fe80::1`. */
  readonly ip: string;
  readonly family: 4 | 6;
  readonly prefixLength: number;
  /** Interface that the address belongs to; by default that of the instance. */
  readonly device: string;
  readonly label: string | null;
  readonly scope: string | null;
  /** An address, or `+` or `-` as `ip address` takes them. */
  readonly broadcast: string | null;
  readonly peer: string | null;
  /** Words that `ip address` takes unchanged: `home`, `nodad`, `noprefixroute`, … */
  readonly flags: readonly string[];
  /** Seconds, or `forever`; null if the file does not say. */
  readonly preferredLifetime: number | 'forever' | null;
  readonly place: SourceLocation;
};

/** A route or a rule, in the words of `ip route` and `ip rule`. */
export type RoutingEntry = {
  readonly kind: 'route' | 'rule';
  readonly family: 4 | 6;
  /** The command of `ip` that adds it. */
  readonly verb: 'add' | 'prepend' | 'append';
  /** As in `unicast 10.1.0.0/24 dev eth0 via 10.0.0.1`. */
  readonly selector: string;
  /** Each as in `nexthop via 10.0.0.1 weight 2`. */
  readonly nexthops: readonly string[];
  /** Interface without which the instance is in FAULT; null if there is none. */
  readonly trackedDevice: string | null;
  readonly place: SourceLocation;
};

/** What changes the priority of an instance, or takes it out of service. */
export type Tracker = {
  readonly kind: 'script' | 'process' | 'file' | 'interface';
  /** Name of the `TrackedCheck`, or of the interface. */
  readonly name: string;
  /**
   * Change of the priority, see `effectivePriority`; 0 if a failure takes the instance out of
   * service.
   */
  readonly weight: number;
  readonly isReversed: boolean;
  readonly place: SourceLocation;
};

/** A check that instances and sync groups track, each with its own weight. */
export type TrackedCheck = ScriptCheck | ProcessCheck | FileCheck;

export type ScriptCheck = {
  readonly kind: 'script';
  readonly name: string;
  readonly command: Command;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Number of failures in a row after which the check is bad. */
  readonly fall: number;
  /** Number of successes in a row after which it is good again. */
  readonly rise: number;
  /** Whether it is bad until `rise` runs have succeeded. */
  readonly initFail: boolean;
  readonly place: SourceLocation;
};

/** Is good while the number of processes is between `quorum` and `quorumMax`. */
export type ProcessCheck = {
  readonly kind: 'process';
  readonly name: string;
  /** Path, or name without a path. */
  readonly process: string;
  readonly args: readonly string[];
  /**
   * How the command line is compared: not at all, or its arguments equal `args`, begin with them,
   * or begin with them in the last one's first characters, too.
   */
  readonly match: 'name' | 'exact' | 'initial' | 'partial';
  readonly quorum: number;
  /** Infinity if there is no limit. */
  readonly quorumMax: number;
  /** Time that the check stays good after it has failed. */
  readonly terminateDelayMs: number;
  /** Time that the check stays bad after it has succeeded. */
  readonly forkDelayMs: number;
  readonly place: SourceLocation;
};

/** Reads a number from a file; 0 if the file is missing or empty. */
export type FileCheck = {
  readonly kind: 'file';
  readonly name: string;
  readonly path: string;
  /** Number to write at the start; null if the file is left alone. */
  readonly initialValue: number | null;
  /** Whether `initialValue` replaces what an existing file has. */
  readonly overwrites: boolean;
  readonly place: SourceLocation;
};

/** A program to run. */
export type Command = {
  /** Program and arguments. A command that needs a shell begins with `/bin/sh -c`. */
  readonly argv: readonly string[];
  /** The command as it is written, for logs. */
  readonly text: string;
  /** Null for the default: `keepalived_script` if this user exists, otherwise root. */
  readonly user: ScriptUser | null;
  readonly place: SourceLocation;
};

export type ScriptUser = {
  readonly user: string;
  /** Null for the user's own group. */
  readonly group: string | null;
};

export type NotifyCommands = {
  readonly master: Command | null;
  readonly backup: Command | null;
  readonly fault: Command | null;
  readonly stop: Command | null;
  /** Runs after the other notify scripts, with four more arguments: kind, name, state, priority. */
  readonly any: Command | null;
};

/** Instances that change their state together. */
export type SyncGroup = {
  readonly name: string;
  /** Names of instances that exist; at least one. */
  readonly members: readonly string[];
  readonly trackers: readonly Tracker[];
  readonly notify: NotifyCommands;
  readonly smtpAlert: boolean;
  /** Whether the FIFOs get the changes of the members' priorities; null if the file decides. */
  readonly notifiesPriority: boolean | null;
  readonly place: SourceLocation;
};

/** The schedulers of IPVS. */
export const SCHEDULERS = [
  'rr',
  'wrr',
  'lc',
  'wlc',
  'lblc',
  'lblcr',
  'sh',
  'mh',
  'dh',
  'fo',
  'ovf',
  'sed',
  'nq',
  'twos',
] as const;

/** With `sh` and `mh`, `flag-1` avoids servers of weight 0, and `flag-2` hashes the port too. */
export type SchedulerFlag = 'flag-1' | 'flag-2' | 'flag-3';

/** How `TUN` wraps packets, if not as IP in IP. */
export type Tunnel = {
  readonly type: 'gue' | 'gre';
  /** UDP port of `gue`; null for `gre`. */
  readonly port: number | null;
  readonly checksum: 'nocsum' | 'csum' | 'remcsum';
};

/** Optional fields are absent unless the file asks for them. */
export type VirtualServer = Method & {
  /**
   * The firewall mark of its packets. With it, `ip` is `0.0.0.0` or `::`, `port` is 0, and
   * `protocol` means nothing.
   */
  readonly fwmark?: number;
  readonly ip: string;
  /** 0 for all ports. */
  readonly port: number;
  readonly protocol: 'TCP' | 'UDP' | 'SCTP';
  readonly scheduler: (typeof SCHEDULERS)[number];
  /** In ascending order. */
  readonly schedulerFlags?: readonly SchedulerFlag[];
  /** Whether each UDP packet is scheduled on its own (`ops`). */
  readonly isOnePacket?: boolean;
  /** Clients that stay on one server together: an IPv4 netmask, or an IPv6 prefix length. */
  readonly persistenceMask?: string;
  readonly persistenceEngine?: 'sip';
  /** Time that a client stays on its server; null if each connection is on its own. */
  readonly persistenceSeconds: number | null;
  /** At least one. */
  readonly realServers: readonly RealServer[];
  /** Serves while the real servers lack the quorum; null if there is none. */
  readonly sorryServer: { readonly ip: string; readonly port: number } | null;
  /** Weight that the living real servers need together; at least 1. */
  readonly quorum: number;
  /** Weight above `quorum` to gain it, and below it to lose it. */
  readonly hysteresis: number;
  readonly quorumUp: Command | null;
  readonly quorumDown: Command | null;
  /** Whether each change of the quorum is mailed. */
  readonly smtpAlert: boolean;
  /** Whether the programs for failures run at a stop (`omega`). */
  readonly notifiesStop: boolean;
  readonly place: SourceLocation;
};

export type Forwarding = 'NAT' | 'DR' | 'TUN';

/** How packets reach a server. */
export type Method = { readonly forwarding: Forwarding; readonly tunnel?: Tunnel };

export type RealServer = Method & {
  readonly ip: string;
  /** The port of the virtual server if the file names none. */
  readonly port: number;
  readonly weight: number;
  /** Whether a failed server keeps its connections, with weight 0. */
  readonly inhibitOnFailure: boolean;
  readonly notifyUp: Command | null;
  readonly notifyDown: Command | null;
  readonly smtpAlert: boolean;
  /** The server serves while all are good; always if there are none. */
  readonly checks: readonly HealthCheck[];
  readonly place: SourceLocation;
};

export type HealthCheck = ConnectionCheck | MiscCheck;

/** A check that needs no program. */
export type ConnectionCheck = HttpCheck | TcpCheck | SmtpCheck;

/** When a check runs, and what counts before. */
export type CheckTimes = {
  /** Time between two checks. */
  readonly intervalMs: number;
  /** Number of further attempts before the check is bad. */
  readonly retry: number;
  readonly delayBeforeRetryMs: number;
  /** Longest random delay of the first check. */
  readonly warmupMs: number;
  /** Whether the server counts as bad before the first result (`alpha`). */
  readonly startsBad: boolean;
  readonly place: SourceLocation;
};

/** Where a check connects to, and from. */
export type CheckConnection = {
  readonly ip: string;
  readonly port: number;
  /** Local address; null for any. */
  readonly bindTo: string | null;
  /** Local port; 0 for any. */
  readonly bindPort: number;
  readonly connectTimeoutMs: number;
};

export type HttpCheck = CheckTimes & {
  readonly kind: 'http';
  readonly isTls: boolean;
  /** Name that a TLS server is asked for (SNI); null if none is sent. */
  readonly serverName: string | null;
  /** Version in the request. */
  readonly version: '1.0' | '1.1';
  readonly connection: CheckConnection;
  /** Asked in turn; all must be good. */
  readonly urls: readonly CheckedUrl[];
};

export type CheckedUrl = {
  readonly path: string;
  /** The accepted codes, as ranges that include both ends. */
  readonly statusCodes: readonly (readonly [first: number, last: number])[];
  /** MD5 of the body in hexadecimal; null if any body is good. */
  readonly digest: string | null;
  readonly pattern: BodyPattern | null;
  /** Header `Host`; null for the address. */
  readonly virtualHost: string | null;
};

/** What a body must contain, or must not. */
export type BodyPattern = {
  /** A regular expression, and its flags. */
  readonly source: string;
  readonly flags: string;
  readonly isForbidden: boolean;
};

export type TcpCheck = CheckTimes & {
  readonly kind: 'tcp';
  readonly connection: CheckConnection;
};

export type SmtpCheck = CheckTimes & {
  readonly kind: 'smtp';
  readonly connection: CheckConnection;
  readonly heloName: string;
};

export type MiscCheck = CheckTimes & {
  readonly kind: 'misc';
  readonly command: Command;
  readonly timeoutMs: number;
  /** Whether exit status 2 to 255 means good, with weight status − 2. */
  readonly isDynamic: boolean;
};

/** Returns a text that is the same for the same settings, wherever they stand in the files. */
export function settingsKey(settings: unknown): string {
  return JSON.stringify(settings, (word, value) =>
    word === 'place' || word === 'places' ? undefined : value,
  );
}

/**
 * Returns the virtual servers with direct routing that have this machine among their real servers.
 * It answers for their ports also while another machine holds the address and sends it packets.
 */
export function ownServices(
  { virtualServers }: Pick<VipConfig, 'virtualServers'>,
  localAddresses: readonly string[],
): readonly VirtualServer[] {
  const local = new Set(localAddresses);
  return virtualServers.filter(({ realServers }) =>
    realServers.some(({ ip, forwarding }) => forwarding === 'DR' && local.has(ip)),
  );
}

/** Returns the virtual addresses of instances. */
export function ipsOf(instances: readonly VrrpInstance[]): readonly string[] {
  return instances.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
}
