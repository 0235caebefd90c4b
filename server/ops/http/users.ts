import type { ACL } from '../../../protocol/generated/data.ts';
import type { AccessControl } from '../../clients/auth/access-control.ts';

/** How a server whose data is loaded knows its users, and their permissions on `/`. */
export type Users = {
  readonly access: AccessControl;
  /** Returns the ACL of the znode `/`. */
  readonly rootAcl: () => readonly ACL[];
};
