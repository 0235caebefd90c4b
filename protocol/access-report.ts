/** Operations that a report explains. The last two depend on the ACL of the parent. */
export type AccessAction =
  'read' | 'write' | 'admin' | 'createChild' | 'deleteChild' | 'create' | 'delete';

/** An identity or the id of an ACL entry. A digest has its user only, never the hash. */
export type ShownId = { readonly scheme: string; readonly id: string };

/** An ACL entry; `perms` has the bits of `Permission`. */
export type ShownEntry = ShownId & { readonly perms: number };

/** Why an operation is granted or denied. */
export type AccessCause =
  /** `entry` grants it; with `setting`, only because of that setting. */
  | 'entry'
  /** `entry` grants it, because every entry of the scheme `sasl` applies to the user `super`. */
  | 'saslSuper'
  /** `setting` grants it whatever the ACL says. */
  | 'setting'
  | 'emptyAcl'
  /** An entry grants it that is beyond the part of a very long ACL that is searched. */
  | 'laterEntry'
  | 'noEntry'
  /** `entry` would grant it to a digest user of the client, but has another password. */
  | 'otherPassword'
  /** `entry` names a digest user of the client, but the passwords cannot be compared. */
  | 'maskedPassword'
  /** The client may not read the ACL. */
  | 'hiddenAcl'
  | 'noNode'
  | 'systemNode'
  /** `setting` refuses all requests of the client. */
  | 'authenticationRequired';

export type AccessDecision = {
  readonly action: AccessAction;
  /** Null if it is unknown, which only happens with a server that cannot explain. */
  readonly granted: boolean | null;
  /** Path of the znode whose ACL decides. */
  readonly znode: string;
  readonly cause: AccessCause;
  readonly entry?: ShownEntry;
  /** Key of the configuration; alternatives are joined by ` or `. */
  readonly setting?: string;
  /** Keys that would grant the operation, and whose values are unknown. */
  readonly unless?: readonly string[];
};

export type ShownAcl = {
  readonly znode: string;
  /** The first entries. */
  readonly entries: readonly ShownEntry[];
  readonly entryCount: number;
};

/**
 * What a client may do with a znode, and why: the reply to `explainAccess`, as JSON. Paths are
 * those of the server, with the client's chroot.
 */
export type AccessReport = {
  readonly path: string;
  /** Null if it is unknown. */
  readonly exists: boolean | null;
  readonly identities: readonly ShownId[];
  /** ACLs that the decisions depend on, as far as they may be read. */
  readonly acls: readonly ShownAcl[];
  readonly decisions: readonly AccessDecision[];
};
