import type { ServerId } from '../../../../election/membership/server-id.ts';
import { compareInt64, equalInt64, int64FromHex, int64ToHex } from '../../../../protocol/int64.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import type { ZxidDigest } from '../../../../storage/database.ts';

/** Digests of a tree at several zxids, the oldest first. */
export type DigestSamples = readonly ZxidDigest[];

/** The samples of another voter that has lost nothing, and serves the same leader. */
export type VoterSamples = { readonly id: ServerId; readonly samples: DigestSamples };

/** Voters that are a quorum, and have the same digest at a zxid. */
export type Agreement = { readonly zxid: Zxid; readonly voters: readonly ServerId[] };

const PREFIX = '\n# digests';
/**
 * Members of a busy ensemble are never at the same zxid. So each sends the last few digests whose
 * counters are multiples of each of these steps, of which the larger ones bridge a longer lag.
 */
const STEPS = [128, 1024, 8192];
const COUNT_PER_STEP = 4;
const MAX_SAMPLES = STEPS.length * COUNT_PER_STEP + 1;

/** Returns a comment for the reply to a probe, with the last sample and some earlier ones. */
export function formatSamples(all: DigestSamples): string {
  const chosen = new Set([
    ...STEPS.flatMap((step) =>
      all.filter(({ zxid }) => zxid.lo % step === 0).slice(-COUNT_PER_STEP),
    ),
    ...all.slice(-1),
  ]);
  const words = all
    .filter((it) => chosen.has(it))
    .map(({ zxid, digest }) => ` ${int64ToHex(zxid)}:${int64ToHex(digest)}`);
  return PREFIX + words.join('');
}

/** Returns the samples in the reply to a probe; none if it has none, or invalid ones. */
export function parseSamples(config: string): DigestSamples {
  const [, text = ''] = /\n# digests ([^\n]*)/.exec(config) ?? [];
  const samples: ZxidDigest[] = [];
  for (const word of text.split(' ', MAX_SAMPLES)) {
    const [zxid, digest, ...rest] = word.split(':').map(int64FromHex);
    if (zxid === undefined || digest === undefined || rest.length > 0) return [];
    samples.push({ zxid, digest });
  }
  return samples;
}

/**
 * Returns the voters that outvote this server; null if there are none. The latest zxid counts at
 * which a quorum of the others agrees, and for which this server has a digest, too.
 */
export function agreementAgainst(
  own: DigestSamples,
  others: readonly VoterSamples[],
  isQuorum: (voters: readonly ServerId[]) => boolean,
): Agreement | null {
  for (const ours of own.toReversed()) {
    const theirs = others.flatMap(({ id, samples }) => {
      const found = sampleAt(samples, ours.zxid);
      return found === undefined ? [] : { id, digest: found.digest };
    });
    for (const { digest } of theirs) {
      const voters = theirs.filter((it) => equalInt64(it.digest, digest)).map(({ id }) => id);
      if (!isQuorum(voters)) continue;
      return equalInt64(digest, ours.digest) ? null : { zxid: ours.zxid, voters };
    }
  }
  return null;
}

/** Returns whether the last zxid that both have is at least `zxid`, and has the same digest. */
export function areEqualSince(own: DigestSamples, other: DigestSamples, zxid: Zxid): boolean {
  for (const ours of own.toReversed()) {
    if (compareInt64(ours.zxid, zxid) < 0) break;
    const theirs = sampleAt(other, ours.zxid);
    if (theirs !== undefined) return equalInt64(theirs.digest, ours.digest);
  }
  return false;
}

function sampleAt(samples: DigestSamples, zxid: Zxid): ZxidDigest | undefined {
  return samples.find((it) => equalInt64(it.zxid, zxid));
}
