import { readFileSync } from 'node:fs';
import path from 'node:path';
import { createSecureContext } from 'node:tls';
import { digestId } from '../../../client/digest-id.ts';
import { writeAuthPacket } from '../../../protocol/generated/proto.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { Xid } from '../../../protocol/watch-event.ts';
import { freePort } from '../../support/free-port.ts';
import { WireSession } from '../../support/wire-client.ts';
import { BenchServer, type ServerKind } from '../at-size/servers.ts';
import { type Acl, RequestEncoder } from '../at-size/tree.ts';
import { BenchEnsemble } from '../failover/bench-ensemble.ts';
import { prepareTls } from '../throughput/security.ts';

type Config = Readonly<Record<string, string>>;

/** A standalone server, or an ensemble. */
export type Deployment = {
  servers(): readonly BenchServer[];
  /** Opens the session with this index, which may read and write the znodes. */
  open(index: number): Promise<WireSession>;
  /** The ACL of the znodes, unless they are open to all. */
  readonly acl?: Acl;
  readonly ensemble?: BenchEnsemble;
};

const [USER, PASSWORD] = ['bench', 'bench-password'];
/** Anyone may create znodes, so that filling the tree needs no login. */
const ACL: Acl = [
  { perms: 4, id: { scheme: 'world', id: 'anyone' } },
  { perms: 31, id: { scheme: 'digest', id: digestId(USER, PASSWORD) } },
];

export async function startStandalone(
  kind: ServerKind,
  home: string,
  config: Config,
): Promise<Deployment> {
  const server = await BenchServer.start(kind, home, config);
  return { servers: () => [server], open: () => WireSession.open({ port: server.port }) };
}

/** Starts three members with mTLS for clients and for each other. */
export async function startSecureEnsemble(
  kind: ServerKind,
  home: string,
  config: Config,
): Promise<Deployment> {
  const tls = await prepareTls(path.join(home, 'tls'));
  const quorumTls = Object.entries(tls.config)
    .filter(([key]) => key.startsWith('ssl.'))
    .map(([key, value]) => [key.replace('ssl.', 'ssl.quorum.'), value]);
  const ports = [await freePort(), await freePort(), await freePort()];
  const ensemble = await BenchEnsemble.start(
    kind,
    home,
    { ...tls.config, ...Object.fromEntries(quorumTls), sslQuorum: 'true', ...config },
    ports.map((port) => ({ secureClientPort: `${port}` })),
  );
  const { ca, client } = tls.certificates;
  const secureContext = createSecureContext({
    ca: readFileSync(ca.pem),
    key: readFileSync(client.key),
    cert: readFileSync(client.certificate),
  });
  const login = new RequestEncoder().frame(Xid.AUTH, OpCode.auth, (writer) =>
    writeAuthPacket(writer, {
      type: 0,
      scheme: 'digest',
      auth: Buffer.from(`${USER}:${PASSWORD}`),
    }),
  );
  const open = async (index: number): Promise<WireSession> => {
    const port = ports[index % ports.length]!;
    const connection = await WireSession.open({ port, tls: { secureContext } });
    const err = await connection.request(login);
    if (err !== 0) throw new Error(`the login was answered with error ${err}`);
    return connection;
  };
  return { servers: () => ensemble.servers, open, acl: ACL, ensemble };
}
