import { randomBytes } from 'node:crypto';
import type { ClientKerberos, KerberosNames } from '../../config/config-type.ts';
import type { Log } from '../../lib/log.ts';
import { KerberosAcceptor } from '../../security/kerberos/acceptor.ts';
import { followKeytab } from '../../security/kerberos/io/follow-keytab.ts';
import { showPrincipal } from '../../security/kerberos/principal.ts';
import { ReplayCache } from '../../security/kerberos/replay-cache.ts';
import { GssapiServer } from '../../security/sasl/gssapi/gssapi-server.ts';
import type { SaslServer } from '../../security/sasl/mechanism.ts';
import { SaslPrincipals } from '../clients/auth/sasl-principals.ts';

/** Returns the source of GSSAPI exchanges with clients. `stop` ends the polling of the keytab. */
export function acceptKerberosClients(
  kerberos: ClientKerberos,
  names: KerberosNames,
  { log, clientLog }: { readonly log: Log; readonly clientLog: Log },
  replays: ReplayCache = new ReplayCache(),
): { readonly newGssapiServer: () => SaslServer; readonly stop: () => void } {
  const { principal, path, conf } = kerberos;
  const { defaultRealm } = conf;
  const keytab = followKeytab(kerberos, log);
  const acceptor = new KerberosAcceptor({ ...conf, principal, keytab, replays });
  const principals = new SaslPrincipals(names, defaultRealm, clientLog);
  log.info(
    { principal: principal === null ? '*' : showPrincipal(principal), keytab: path, defaultRealm },
    'clients authenticate by Kerberos',
  );
  return {
    newGssapiServer: () =>
      new GssapiServer({
        acceptor,
        wallMs: Date.now,
        random: randomBytes,
        authorize: (client) => principals.idOf(client, Date.now()),
      }),
    stop: keytab.stop,
  };
}
