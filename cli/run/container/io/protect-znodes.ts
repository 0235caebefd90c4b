import { ErrorCode, isZkError } from '../../../../client/index.ts';
import { nodePorts } from '../../../../client/io/node-ports.ts';
import { OkapiClient } from '../../../../client/okapi-client.ts';
import type { Dialer } from '../../../../client/ports.ts';
import type { Preparation } from '../../../../server/io/server-process.ts';
import type { Transport, TransportHandler } from '../../../../server/ports.ts';
import { removeIfThere } from '../../../../storage/disk/disk-promises.ts';
import { FileDisk } from '../../../../storage/io/file-disk.ts';
import { protectRoot, type RootOutcome } from '../protect-root.ts';

type Accept = (transport: Transport) => TransportHandler | undefined;

/**
 * Returns the step that gives `/` to users of SASL before the server accepts sessions.
 *
 * @param mark file that is removed when the step has succeeded
 */
export function protectZnodes(users: readonly string[], mark: string): Preparation {
  return async (accept, log) => {
    log.warn(
      { users },
      '/ is open to everybody until there is a quorum that gives it to the users; until then this server accepts no sessions',
    );
    const outcome = await protectWhenServing(accept, users);
    if (outcome === 'in use') {
      log.warn(
        { users },
        '/ stays open to everybody: the ensemble had znodes before this server’s first start; give / an ACL with the scheme sasl',
      );
    } else
      log.info({}, outcome === 'protected' ? '/ belongs to the users' : '/ has an ACL already');
    await removeIfThere(new FileDisk(), mark);
  };
}

async function protectWhenServing(accept: Accept, users: readonly string[]): Promise<RootOutcome> {
  for (;;) {
    const ports = { ...nodePorts(), dialer: ownDialer(accept) };
    const client = new OkapiClient({ servers: 'localhost:2181' }, ports);
    client.start();
    try {
      await client.whenConnected();
      return await protectRoot(client, users);
    } catch (error) {
      if (!PASSING.some((code) => isZkError(error, code))) throw error;
    } finally {
      await client.close();
    }
  }
}

/** Errors of a lost quorum or an overloaded server. */
const PASSING = [
  ErrorCode.CONNECTIONLOSS,
  ErrorCode.SESSIONEXPIRED,
  ErrorCode.SESSIONMOVED,
  ErrorCode.THROTTLEDOP,
] as const;

/** Connects to the server of this process without a socket, whatever its ports require. */
function ownDialer(accept: Accept): Dialer {
  return {
    dial: (_endpoint, events) => {
      let isOpen = true;
      const later = (run: () => void): void => void setImmediate(() => isOpen && run());
      const end = (): void =>
        later(() => {
          isOpen = false;
          handler?.onClose();
          events.onClosed('closed by the server');
        });
      const handler = accept({
        remoteAddress: '127.0.0.1',
        remotePort: 0,
        isOwn: true,
        write: (bytes, done) => {
          const copy = Buffer.from(bytes);
          later(() => events.onData(copy));
          done();
        },
        pause: () => {},
        resume: () => {},
        end,
        destroy: end,
      });
      later(() => events.onOpen());
      return {
        send: (bytes) => later(() => handler?.onData(bytes)),
        close: () => {
          if (isOpen) handler?.onClose();
          isOpen = false;
        },
      };
    },
  };
}
