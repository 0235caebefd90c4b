import type { QuorumPeer } from '../../../server/quorum-peer.ts';

/**
 * Exhausts the zxids of an epoch after `txnCount` transactions instead of about four billion
 * (ZOOKEEPER-1277). The leader then ends as it does at the real limit.
 */
export function endEpochsAfter(txnCount: number, { member }: QuorumPeer): void {
  if (member === null) return;
  const serve = member.serve.bind(member);
  member.serve = (service, epoch) => {
    const { role } = member;
    if (role !== null && 'leader' in role) {
      const { leader } = role;
      const propose = leader.propose.bind(leader);
      leader.propose = (proposal, recordChange) => {
        if (proposal.zxid.lo <= txnCount) return propose(proposal, recordChange);
        leader.end('the epoch has no more zxids');
        return false;
      };
    }
    serve(service, epoch);
  };
}
