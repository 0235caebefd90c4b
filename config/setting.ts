import type { SourceLocation } from './config-error.ts';
import type { KnownKey } from './keys/keys.ts';

/** An accepted setting with its key, text and place. */
export type Setting = SourceLocation & {
  readonly key: KnownKey;
  /** Name as written, without `zookeeper.`: the key, an alias, or a member of a family. */
  readonly name: string;
  readonly text: string;
  /** Text with the escapes of the file. */
  readonly raw: string;
  /** What Apache ZooKeeper reads instead of this setting; null if it reads it, too. */
  readonly ignoredByApache: string | null;
};
