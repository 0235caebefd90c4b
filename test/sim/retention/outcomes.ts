import { OpCode } from '../../../protocol/op-code.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import type { World } from '../ensemble/world.ts';

/** Counts what becomes of the requests that are pending on a server when it loses its leader. */
export function countOutcomes(world: World, { clients }: QuorumPeer): void {
  const serve = clients.serve.bind(clients);
  clients.serve = (service, whom) => {
    const { pipeline } = service;
    const { committed, resubmit } = pipeline;
    pipeline.committed = (txn, result, request) => {
      const what = txn.type === OpCode.closeSession ? 'closed in' : 'answered from';
      if (clients.state === 'retaining') world.count(`${what} the history`);
      committed.call(pipeline, txn, result, request);
    };
    pipeline.resubmit = (request) => {
      world.count('submitted again');
      resubmit.call(pipeline, request);
    };
    serve(service, whom);
  };
}
