import type { Address } from './address.ts';
import type { NoReply } from './srvr-answer.ts';

/** What a server reveals to a client that opens a session without credentials. */
export type SessionFacts = {
  /** First byte of the session id: the last byte of the server's id. */
  readonly idByte: number;
  /** Content of `/zookeeper/config`; null if it cannot be read. */
  readonly members: string | null;
};

/** How servers are asked. No method rejects, and none sends credentials other than those of TLS. */
export interface ProbePorts {
  /** Whether servers are asked with TLS, so possibly at other ports than in plain text. */
  readonly usesTls: boolean;
  /** Resolves with the addresses of a name, or with null. If absent, each name is one server. */
  resolve?(name: Address): Promise<readonly Address[] | null>;
  /** Sends a four-letter word. */
  askWord(address: Address, word: string): Promise<string | NoReply>;
  /** Opens a session and closes it again. Resolves with null if there is none. */
  askSession(address: Address): Promise<SessionFacts | null>;
}

/** Adds HTTP, which is not needed to learn the members of an ensemble. */
export interface EnsemblePorts extends ProbePorts {
  /** Sends GET to the client port. Resolves with null if the server does not answer HTTP. */
  askHttp(
    address: Address,
    path: string,
  ): Promise<{ readonly status: number; readonly text: string } | null>;
}
