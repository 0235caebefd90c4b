/** The way out if no login passes an ACL: it names nobody, an address, or a lost password. */
export const LOCKED_OUT: string =
  'if no user has the permission, use the super user (superDigest): see "Locked out" in docs/security.md';

/** What the user of a command can do if an ACL forbids an operation. */
export const ACL_COMMAND_REMEDY: string = `log in with --auth as a user that the ACL names, or see why with okapi auth explain; ${LOCKED_OUT}`;

/** The same for an ApiError, which the console shows too. */
export const ACL_REMEDY: string = `log in as a user that the ACL names; ${LOCKED_OUT}`;
