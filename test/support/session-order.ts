/**
 * Checks that sessions never go back in time. After a session has seen the state at one zxid,
 * through any node, it must not see an older state of another node. This also holds for plain
 * reads, which may return old data, and after a change of the server.
 */

/**
 * A read or write through which a session has seen a version of a node. Observations are in the
 * order of the replies.
 */
export type Observation = {
  readonly session: string;
  readonly path: string;
  readonly version: number;
  /**
   * Zxid of the transaction that created this version. A number is exact, because the epochs in
   * tests are small.
   */
  readonly mzxid: number;
};

/** Known transactions of a node, by version. */
type Versions = { readonly txns: Map<number, number>; last: number };

/** Returns a description of each step back. */
export function findStepsBack(observations: readonly Observation[]): string[] {
  const problems: string[] = [];
  const nodes = new Map<string, Versions>();
  for (const { path, version, mzxid } of observations) {
    const node = nodes.get(path) ?? { txns: new Map<number, number>(), last: version };
    nodes.set(path, node);
    const known = node.txns.get(version);
    if (known !== undefined && known !== mzxid) {
      problems.push(`${path} has version ${version} of two txns: ${hex(known)} and ${hex(mzxid)}`);
    }
    node.txns.set(version, mzxid);
    node.last = Math.max(node.last, version);
  }
  const seen = new Map<string, Observation>();
  for (const observation of observations) {
    const { session, path, version, mzxid } = observation;
    const latest = seen.get(session);
    const end = nextTxn(nodes.get(path)!, version);
    if (latest !== undefined && end !== null && end <= latest.mzxid) {
      problems.push(
        `${session} had seen ${hex(latest.mzxid)} (${latest.path}), and then ${path} in version ${version}, ` +
          `which was over with ${hex(end)}`,
      );
    }
    if (latest === undefined || mzxid > latest.mzxid) seen.set(session, observation);
  }
  return problems;
}

/** Returns the transaction of the first known version after `version`; null if there is none. */
function nextTxn({ txns, last }: Versions, version: number): number | null {
  for (let next = version + 1; next <= last; next++) {
    const mzxid = txns.get(next);
    if (mzxid !== undefined) return mzxid;
  }
  return null;
}

function hex(zxid: number): string {
  return `0x${zxid.toString(16)}`;
}
