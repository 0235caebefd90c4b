import { type BurstProfile, MIB, type OverloadProfile } from './overload-profile.ts';

/** Settings for tests that must not depend on what a seed draws. */
export const PLAIN: OverloadProfile = {
  trouble: 'nothing',
  burst: {
    totalBytes: 32 * MIB,
    writeBytes: 900_000,
    clientCount: 1,
    route: 'leader',
    stallerCount: 0,
    hasQuitters: false,
    isPatient: false,
  },
  voterCount: 3,
  observerCount: 0,
  hasObserverMasters: false,
  tickTimeMs: 1000,
  sessionTimeoutMs: 4000,
  memoryBytes: 256 * MIB,
  linkRate: 125_000,
  diskRate: 20_000,
  slowRate: 2000,
  slowPart: 'slow disk',
  crawlPart: 1.3,
  socketBufferBytes: MIB,
  latencyMs: 1,
};

export const SMALL_BURST: BurstProfile = { ...PLAIN.burst, totalBytes: 2 * MIB };
export const NO_BURST: BurstProfile = { ...PLAIN.burst, totalBytes: 0 };
