import type { Id } from '../../../protocol/generated/data.ts';

/** An authentication scheme: authenticates clients, and matches them with ACL entries. */
export interface AuthenticationProvider {
  readonly scheme: string;
  /**
   * Whether presenting this scheme makes a client authenticated, so that `auth` in an ACL expands
   * to it.
   */
  readonly authenticates: boolean;
  /**
   * Returns the identities that the data of an auth packet prove; undefined if there are none.
   *
   * @param certificate the client's in DER, which TLS has verified; null or absent if there is none
   */
  authenticate(
    data: Uint8Array | null,
    remoteAddress: string,
    certificate?: Uint8Array | null,
  ): readonly Id[] | undefined;
  /**
   * Whether the data show that the client expects another server, which it finds when it is
   * disconnected. Absent if the scheme has no such data.
   */
  expectsOther?(data: Uint8Array | null): boolean;
  /** Whether the configuration makes `id` a super user. Absent if the provider does not know. */
  isSuperUser?(id: string): boolean;
  /** Whether `id` can stand in an ACL entry of this scheme. */
  isValid(id: string): boolean;
  /** Whether the client's `id` is meant by an ACL entry's `expression`. */
  matches(id: string, expression: string): boolean;
  /**
   * Returns the keys of all expressions that `matches` accepts for `id`, or `all` if it accepts
   * every expression. With them, a long ACL is searched by look-ups.
   */
  keysMatching(id: string): readonly string[] | 'all';
  /** Returns the key of an expression; undefined if no id matches it. Absent: the expression. */
  keyOf?(expression: string): string | undefined;
  /** Returns `id` for display, without its private part. */
  userName(id: string): string;
}
