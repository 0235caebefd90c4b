import type { OkapiClient } from '../../client/index.ts';
import type { MonotonicClock } from '../../lib/clock.ts';
import type { ConfigFiles } from '../../vip/config/config-files.ts';
import type { VipConfig } from '../../vip/config/model.ts';
import type { FenceRefusal } from '../../vip/kernel/fence-refusal.ts';
import type { MachineFacts } from '../../vip/machine/machine-facts.ts';
import type { Environment } from './environment.ts';

/** What the commands of the group `okapi vip` use; `Context.openVip` returns it. */
export type VipPorts = Pick<Environment, 'out' | 'time' | 'askPassword' | 'environmentVariable'> & {
  readonly files: ConfigFiles;
  readonly machine: MachineFacts;
  /** Returns why nftables of this machine refuses the fences of a configuration; null if not. */
  tryFence(config: VipConfig): Promise<FenceRefusal | null>;
  readonly hostName: string;
  /** Program and first arguments with which this command was started; paths are absolute. */
  readonly program: readonly string[];
  readonly clock: MonotonicClock;
  /**
   * Opens a session, which is closed after the command.
   *
   * @param servers as in `zk1:2181,zk2:2181/chroot`
   * @param passwords those of the instances (`auth_pass`)
   * @throws CommandError if no server can be reached
   */
  connect(servers: string, passwords: readonly string[]): Promise<OkapiClient>;
};
