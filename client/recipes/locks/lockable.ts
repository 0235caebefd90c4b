/** What a MultiLock needs of its parts, without making it a part of their public interface. */
import type { OkapiClient } from '../../index.ts';
import type { WaitOptions } from '../waiting.ts';
import type { Grant } from './held.ts';

export interface Lockable {
  readonly client: OkapiClient;
  readonly path: string;
  readonly kind: 'exclusive' | 'reader' | 'permit';
  acquire(options: WaitOptions): Promise<Grant>;
  tryAcquire(options: WaitOptions): Promise<Grant | null>;
}

/** By the Lock, the side of a ReadWriteLock or the Semaphore. */
export const LOCKABLES: WeakMap<object, Lockable> = new WeakMap();
