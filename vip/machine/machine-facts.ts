/** What a configuration needs to know of the machine that it is for. */
export interface MachineFacts {
  /** Names of the network interfaces. */
  interfaces(): Promise<readonly string[]>;
  /** Addresses of the interfaces that are up, without those of loopback. */
  addresses(): Promise<readonly InterfaceAddress[]>;
  /** Returns a kernel setting such as `net.ipv4.ip_nonlocal_bind`; null if it does not exist. */
  sysctl(name: string): Promise<string | null>;
  /** Returns what is at a path, without following a link at its end; null if there is nothing. */
  file(path: string): Promise<FileFacts | null>;
  /** Returns a path without links; null if it does not exist. */
  realPath(path: string): Promise<string | null>;
  hasUser(name: string): Promise<boolean>;
}

/** An address that an interface of this machine has. */
export type InterfaceAddress = { readonly device: string; readonly ip: string };

export type FileFacts = {
  readonly isFolder: boolean;
  /** Permissions, as in `0o755`. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** The first 64 KiB of a file, a character for each byte; empty for a folder. */
  readonly start: string;
};
