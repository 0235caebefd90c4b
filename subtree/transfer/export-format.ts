/**
 * The file of `okapi export`: lines of JSON in UTF-8. A header, a line for each znode with parents
 * first, and a last line whose absence shows that the file is cut off. Readers ignore unknown
 * fields.
 */
import type { Counters } from '../tree/counters.ts';

export const EXPORT_FORMAT = 'okapi-export';
export const EXPORT_VERSION = 1;

export type ExportHeader = {
  readonly format: typeof EXPORT_FORMAT;
  readonly version: typeof EXPORT_VERSION;
  /** The exported znode; all other paths are below it. */
  readonly path: string;
};

export type ExportedNode = {
  /** Absolute path. */
  readonly path: string;
  /** `text` if the data is valid UTF-8. Null data differs from empty data. */
  readonly value: ExportedValue;
  /** An id such as `bob:x` of the scheme digest is masked: the exporter lacked ADMIN. */
  readonly acl: readonly ExportedAclEntry[];
  /** Present for an ephemeral znode, which an import cannot create. */
  readonly ephemeral?: true;
  /** Present for a container. */
  readonly container?: true;
  /** Present for a znode with a time to live. */
  readonly ttlMs?: number;
  /** Absent in the files of release 0.2.0. */
  readonly counters?: Counters;
};

export type ExportedValue = { readonly text: string } | { readonly base64: string } | null;

export type ExportedAclEntry = {
  readonly scheme: string;
  readonly id: string;
  /** Letters of `cdrwa`; empty for no permission. */
  readonly permissions: string;
};

export type ExportEnd = {
  readonly end: true;
  /** Number of lines with a znode. */
  readonly count: number;
  /** Number of znodes that are missing with their subtrees, because they may not be read. */
  readonly denied: number;
  /** Number of znodes whose ACL has a masked hash. Absent if there are none. */
  readonly masked?: number;
  /** Present if the server did not show containers and TTLs. */
  readonly kinds?: false;
  /** Present if the znodes can be of several states. Releases up to 0.5.0 never wrote it. */
  readonly consistent?: false;
};
