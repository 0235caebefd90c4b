/** Files that a configuration consists of; `vip/io/system-config-files.ts` reads real ones. */
export interface ConfigFiles {
  /** Reads a text file in any encoding. */
  read(path: string): Promise<ConfigText>;
  /** Returns the names in a folder, in any order; none if it does not exist. */
  list(folder: string): Promise<readonly string[]>;
}

/** Text of a file, or why it cannot be read, as in `permission denied`. */
export type ConfigText =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'missing' }
  | { readonly kind: 'folder' }
  | { readonly kind: 'unreadable'; readonly reason: string };
