import type { VirtualServer } from '../config/model.ts';
import type { Service } from './service.ts';

/** The part of the kernel that divides connections among servers. */
export interface KernelTable {
  /** Describes where the table deviates from the configuration. */
  differences(servers: readonly VirtualServer[]): readonly string[];
  /** Compares what the kernel has with these services, and corrects it. */
  sync(services: readonly Service[]): Promise<SyncResult>;
  /** Removes all services of this machine's configuration. */
  clear(): Promise<void>;
}

export type SyncResult = {
  /** Why the kernel does not have the services; null if it has. */
  readonly problem: string | null;
  /** Whether another program had changed the table. */
  readonly isRepaired: boolean;
};

/** The kernel has had what it must have. */
export const IN_ORDER: SyncResult = { problem: null, isRepaired: false };
