import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import type { ServerId } from '../election/membership/server-id.ts';
import type { ServerLine } from '../election/membership/server-line.ts';
import type { PeerAuthorizationRules } from '../election/sasl/peer-authorization.ts';
import type { KeytabEntry } from '../security/kerberos/keytab.ts';
import type { Krb5Conf } from '../security/kerberos/krb5-conf.ts';
import type { LoginOptions } from '../security/kerberos/login-options.ts';
import type { Principal } from '../security/kerberos/principal.ts';
import type { TlsSettings } from '../security/tls/tls-settings.ts';
import type { ConfigProblem, SourceLocation } from './config-error.ts';
import type { DeclaredConfig } from './declared-config.ts';
import type { GivenSetting } from './given-settings.ts';
import type { Fields } from './keys/keys.ts';
import type { StoredMembers } from './stored-members.ts';

/**
 * What a server is told: one flat value, made from zoo.cfg, `-D` properties and arguments. Only
 * `RunningConfig` changes it, in place, and only the fields of keys that reload.
 *
 * Names carry their unit; ticks are converted to ms and KiB to bytes when the text is read, so that
 * nothing behind this type knows how zoo.cfg spells a value. `null` says "switched off" or "not
 * given". Most fields are named by a row in `config/keys/`, which describes them. Those that are
 * listed here are derived from several keys, or from other files.
 */
export type Config = Fields<''> & {
  /**
   * The configuration file as it was named on the command line; null for arguments or no
   * configuration.
   */
  readonly file: string | null;
  /** What the file and `-D` say, for people; the server uses the fields below. */
  readonly given: readonly GivenSetting[];

  // -- where ------------------------------------------------------------------------------------
  /** Snapshots and `myid`, as written (may be relative to the working directory). */
  readonly dataDir: string;
  /** Transaction logs; equal to `dataDir` unless `dataLogDir` is given. */
  readonly dataLogDir: string;
  /**
   * TCP port for clients; 0 lets the operating system choose; -1 if there is none beside
   * `secureClient`, or only `withMyid` can tell it from the server lines.
   */
  readonly clientPort: number;
  /** Host name or address to listen on for clients; null means every interface. */
  readonly clientPortAddress: string | null;
  /** Port for clients that use TLS; null if there is none. */
  readonly secureClient: { readonly port: number; readonly address: string | null } | null;
  /** TLS on the ports for clients; null if they accept plain text only. */
  readonly clientTls: ClientTls | null;
  /**
   * Present without `clientTls` if this server's line can have a TLS port, now or after a reconfig:
   * the settings for that port, or null and the errors in them.
   */
  readonly standby?: {
    readonly tls: ClientTls | null;
    readonly problems: readonly ConfigProblem[];
  };

  // -- who --------------------------------------------------------------------------------------
  /** This server's id from `myid`; null when there is none, as a standalone server may be. */
  readonly serverId: number | null;
  /**
   * The `server.N` lines in ascending id, from zoo.cfg or `dynamicConfigFile`. Standalone: none or
   * one.
   */
  readonly servers: readonly ServerLine[];
  /** `peerType`, if it is given. What counts is the role in the server line. */
  readonly peerType: ServerLine['role'] | null;
  /** What a member of an ensemble needs to know of it; null for a standalone server. */
  readonly ensemble: EnsembleConfig | null;

  // -- limits -----------------------------------------------------------------------------------
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  /** The highest `maxSessionTimeoutMs` since the start, if a reload has lowered it. */
  readonly earlierMaxSessionTimeoutMs?: number;
  /**
   * Bytes by which a transaction, or a request that a learner passes on, may exceed
   * `juteMaxBufferBytes`. Apache's servers read no longer ones from their logs and their leader.
   */
  readonly juteMaxBufferExtraBytes: number;
  /** A queue in front of the pipeline. */
  readonly requestThrottle: Fields<'requestThrottle.'>;
  readonly multiRead: MultiReadLimits;
  readonly connectionThrottle: ConnectionThrottleConfig;
  /** Longest time to wait for one more transaction while a batch is delayed. */
  readonly maxWriteQueuePollMs: number;
  /** Hours for which purging keeps logs and snapshots for the history; null: not by time. */
  readonly historyHours: number | null;
  /** TTL nodes. */
  readonly extendedTypesEnabled: boolean;
  /** Null unless the server has the requests of ClickHouse Keeper (`clickhouse.enabled`). */
  readonly keeper: KeeperConfig | null;
  readonly container: ContainerConfig;

  // -- access -----------------------------------------------------------------------------------
  /** `authProvider.N` lines, in the order of their keys. */
  readonly authProviders: readonly AuthProviderConfig[];
  readonly enforceAuth: EnforceAuthConfig;
  readonly sasl: SaslConfig;

  // -- operations -------------------------------------------------------------------------------
  /** Four-letter words that are answered; the others get a line that says why not. */
  readonly fourLetterWords: ReadonlySet<string>;
  /** Whether `4lw.commands.whitelist` is given, so that the operator has chosen these words. */
  readonly hasWordWhitelist: boolean;
  /** The audit log; null if it is disabled. */
  readonly audit: AuditConfig | null;
  /** HTTP on the client port and others; null if it is disabled. */
  readonly http: HttpConfig | null;
};

/** Keys of TLS that exist for clients and for peers. */
export type TlsConfig = {
  readonly settings: TlsSettings;
  /** Whether those who connect must show a certificate, are asked for one, or are not asked. */
  readonly clientAuth: 'need' | 'want' | 'none';
  /** Whether their certificate must contain their address. */
  readonly checksAddresses: boolean;
  /** Whether it may contain a name of that address instead. */
  readonly looksUpNames: boolean;
  /** Whether the files are read again when they change. */
  readonly reloadsFiles: boolean;
  /** Time in which those who connect must complete the handshake. */
  readonly handshakeTimeoutMs: number;
};

export type ClientTls = TlsConfig & Fields<'clientTls.'>;

export type PeerTls = TlsConfig &
  Fields<'ensemble.tls.'> & {
    /** Whether the certificate of a peer must contain the name that this server connects to. */
    readonly checksNames: boolean;
    /** Whether each certificate that `okapi secure` has made for a member passes it. */
    readonly acceptsOwnIssuer: boolean;
  };

export type AuditConfig = {
  /** Directory of `zookeeper_audit.log`; null for standard output. */
  readonly directory: string | null;
  /** Paths at and below which a successful setData is not audited; absent for none. */
  readonly excludedSetData?: readonly string[];
};

/** Keys of HTTP: `http.*`, `admin.*` and `metricsProvider.*`. */
export type HttpConfig = Fields<'http.'> & {
  /** Whether `admin.enableServer` is set. Apache's default is false from 3.10 on. */
  readonly isAdminKeySet: boolean;
  /** Whether Apache's server would open the port of the metrics, too. */
  readonly hasPrometheusProvider: boolean;
  /** Where the AdminServer would listen; null unless the configuration asks for it. */
  readonly admin: HttpAddress | null;
  /** TLS on that port; null if it accepts plain text only. */
  readonly adminTls: AdminTls | null;
  /** What keeps the commands of the AdminServer from the client ports; null if nothing does. */
  readonly adminRestriction: AdminRestriction | null;
  /** Where the Prometheus endpoint would listen; null unless the configuration asks for it. */
  readonly metrics: HttpAddress | null;
  /** Whether `admin.snapshot.enabled` is set. It then decides alone about backups over HTTP. */
  readonly isSnapshotKeySet: boolean;
};

/** A setting that disables the AdminServer, or limits who reaches it. */
export type AdminRestriction = {
  /** Key and value, such as `admin.enableServer=false`. */
  readonly setting: string;
  /** Whether it asks for TLS only, so that TLS on a client port meets it. */
  readonly isMetByTls: boolean;
};

/** TLS on the port of the AdminServer, with the files of `ssl.quorum`. */
export type AdminTls = Pick<TlsConfig, 'settings' | 'clientAuth' | 'reloadsFiles'> & {
  /** `ssl.trustStore`, which must confirm the identities of `x509`; null if there is none. */
  readonly clientTrustStore: TlsSettings['trustStore'];
  readonly acceptsPlainText: boolean;
};

export type HttpAddress = {
  /** Null for every address. */
  readonly host: string | null;
  /** 0 lets the operating system choose. */
  readonly port: number;
};

/** The ensemble that a server is a member of. Ticks are of `tickTimeMs`. */
export type EnsembleConfig = Fields<'ensemble.'> & {
  /** Who is in it, and what is a quorum: `server.N`, `group.N`, `weight.N`. */
  readonly quorum: QuorumConfig;
  /** A change of `quorum` that was proposed and may not be committed; null if there is none. */
  readonly proposed: QuorumConfig | null;
  /** Whether zoo.cfg has no `dynamicConfigFile`, so that its server lines are in it. */
  readonly hasServerLinesInFile: boolean;
  /** The members that are stored with the data; null if there are none. */
  readonly stored: StoredMembers | null;
  /**
   * Null unless `quorum` is from `stored` because zoo.cfg is older. Then the members of zoo.cfg,
   * which are null if they form no ensemble.
   */
  readonly overridden: { readonly quorum: QuorumConfig | null } | null;
  /** The voters of the stored members, if the server lines replace those. */
  readonly replacedVoters?: readonly ServerId[];
  /** If `quorum` stands in for damaged stored members, the refusal in case it is outdated. */
  readonly damagedMembers?: string;
  /** Okapi's own `declaredSize`; null if the ensemble does not change its own members. */
  readonly declared: DeclaredConfig | null;
  /** Okapi's own `witness`: the servers that vote without data. */
  readonly witnesses: ReadonlySet<ServerId>;
  /** Ticks a learner may take to connect and to get its history. */
  readonly initLimitTicks: number;
  /** Ticks a learner may lag behind. */
  readonly syncLimitTicks: number;
  /** Ticks in which a learner must reach its leader (`connectToLearnerMasterLimit`). */
  readonly connectLimitTicks: number;

  /** TLS between the members; null if they use plain text only. */
  readonly tls: PeerTls | null;
  /** SASL between the members; null if they do not authenticate by it. */
  readonly sasl: PeerSaslConfig | null;

  /**
   * Okapi's own `learnerQueueLimitInKb`: with more waiting for a learner, its connection is closed.
   * Null if it is not set.
   */
  readonly learnerQueueLimitBytes: number | null;

  /** Whether an observer writes logs and snapshots. */
  readonly observerLogs: boolean;
};

/** What a server offers to ClickHouse. */
export type KeeperConfig = {
  readonly availabilityZone: string | null;
  /**
   * Whether `extendedTypesEnabled` is true only by default. Other members may then lack it until
   * the feature flags are announced.
   */
  readonly impliesTtl: boolean;
};

/** Limits of one multiRead; null: there is no limit. */
export type MultiReadLimits = {
  readonly maxOps: number | null;
  /** Counts data and the names of children, without Stats and headers. */
  readonly maxResponseBytes: number | null;
};

/**
 * `connection_throttle_*`: a token bucket that connections draw from.
 *
 * `tokens` and `fillCount` are already multiplied by `globalSessionWeight` when weights are
 * enabled.
 */
export type ConnectionThrottleConfig = Fields<'connectionThrottle.'> & {
  /** Size of the bucket; null: the throttle is off. */
  readonly tokens: number | null;
  readonly fillCount: number;
  readonly globalSessionWeight: number;
  readonly renewSessionWeight: number;
};

/** `znode.container.*`: the reaper of containers and TTL nodes. */
export type ContainerConfig = Fields<'container.'>;

/** `enforce.auth.*`: requests before authentication are refused. */
export type EnforceAuthConfig = {
  readonly enabled: boolean;
  /** One of these schemes must have been presented. */
  readonly schemes: readonly string[];
};

/** Authentication of clients by SASL with DIGEST-MD5. */
export type SaslConfig = Fields<'sasl.'> & {
  /** Null if no JAAS file is named. */
  readonly jaas: JaasSource | null;
  /** Passwords by user; null if clients have none, or before the JAAS file is read. */
  readonly users: ReadonlyMap<string, string> | null;
  /** Null if clients do not use Kerberos, or before the JAAS file is read. */
  readonly kerberos: ClientKerberos | null;
  readonly krb5: Krb5Source;
  readonly names: KerberosNames;
  /** Users that pass every ACL. */
  readonly superUsers: ReadonlySet<string>;
};

/** Authentication of the members of an ensemble by SASL, with DIGEST-MD5 or Kerberos. */
export type PeerSaslConfig = Fields<'ensemble.sasl.'> & {
  /** Passwords of those who connect, by user; empty before the JAAS file is read. */
  readonly users: ReadonlyMap<string, string>;
  /** Null before the JAAS file is read, if `dialsSasl` is false, and with Kerberos. */
  readonly own: { readonly user: string; readonly password: string } | null;
  /** The keys `quorum.auth.kerberos.*` and `kerberos.canonicalizeHostNames`. */
  readonly kerberosSettings: {
    readonly servicePrincipal: string;
    readonly canonicalizesHosts: boolean;
    readonly trustedRealms: readonly string[];
    readonly trustedPrincipals: readonly string[];
  };
  /** Null before the JAAS file is read, and if neither section uses Kerberos. */
  readonly kerberos: PeerKerberosConfig | null;
};

/** Kerberos between the members of an ensemble. */
export type PeerKerberosConfig = {
  readonly conf: Krb5Conf;
  /** Keys for the tickets of those who connect; null if they use passwords. */
  readonly server: KeytabLogin | null;
  readonly admission: PeerAuthorizationRules;
  /** As whom this server connects; null if it uses a password, or does not authenticate. */
  readonly learner: LoginOptions | null;
  /** Principal of the other members, in which `_HOST` stands for the host of each. */
  readonly servicePrincipal: string;
  readonly canonicalizesHosts: boolean;
};

/** Where the users of SASL are, and the setting that says so. */
export type JaasSource = SourceLocation & {
  readonly path: string;
  readonly section: string;
  /** Whether all clients must authenticate by SASL. */
  readonly isRequired: boolean;
  /** Whether the server starts without SASL for clients if it cannot use the file. */
  readonly mayBeUnusable: boolean;
};

/** Where the configuration of Kerberos is, and what overrides it. */
export type Krb5Source = {
  /** Null for the default krb5.conf, which need not exist. */
  readonly file: (SourceLocation & { readonly path: string }) | null;
  /** The default realm, and its KDCs as `host[:port]`; null and empty if krb5.conf decides. */
  readonly realm: string | null;
  readonly kdcs: readonly string[];
  readonly needsDefaultRealm: boolean;
};

/** How the principal of a client becomes its id. */
export type KerberosNames = {
  /** `security.auth_to_local`. */
  readonly rules: SourceLocation & { readonly text: string };
  readonly removesHost: boolean;
  readonly removesRealm: boolean;
};

/** A principal of this server, and its keytab with the entries that it had at the start. */
export type KeytabLogin = {
  /** Null for every principal of the keytab. */
  readonly principal: Principal | null;
  readonly path: string;
  readonly entries: readonly KeytabEntry[];
};

/** The keys with which the server accepts the tickets of clients, and the values of krb5.conf. */
export type ClientKerberos = KeytabLogin & { readonly conf: Krb5Conf };

/** One `authProvider.N` line. */
export type AuthProviderConfig = {
  /** What follows `authProvider.`. */
  readonly name: string;
  readonly className: string;
  /** The scheme that the class stands for, where it is one of Apache ZooKeeper's own; else null. */
  readonly scheme: string | null;
};

/** Line that enables ACLs with the scheme `sasl`. */
export const SASL_LINE =
  'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider';
