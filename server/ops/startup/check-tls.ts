import type { Config } from '../../../config/config-type.ts';
import { isoUtcTime } from '../../../lib/utc-time.ts';
import { whyOtherUse, whyOutOfTime } from '../../../security/tls/certificate-rules.ts';
import { MS_PER_DAY } from '../../../security/tls/deadlines.ts';
import {
  incomingTrustStore,
  outgoingKeyStore,
  type StoreFile,
  type TlsSettings,
} from '../../../security/tls/tls-settings.ts';
import { checkMemberNames } from './check-member-names.ts';
import { type Finding, finding, prevents } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';
import type { StartMachine, TlsFacts } from './start-machine.ts';

const TOPIC = 'TLS';
/** Days before the end of a certificate or revocation list from which on there is a warning. */
const WARNING_DAYS = 30;

type Usable = Extract<TlsFacts, { readonly kind: 'usable' }>;

/** Checks that the server can use the files of TLS, and that they are valid for some time. */
export async function checkTls(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const peers = config?.ensemble?.tls?.settings;
  const users = [
    ['clients', config?.clientTls],
    // Both have the files of ssl.quorum.*.
    peers
      ? (['other servers', config?.ensemble?.tls] as const)
      : (['the AdminServer', config?.http?.adminTls] as const),
  ] as const;
  const found: Finding[] = [];
  for (const [whom, tls] of users) {
    if (!tls) continue;
    const { settings } = tls;
    const checksOthers = settings === peers || tls.clientAuth !== 'none';
    const facts = await machine.readTls(settings);
    if (facts.kind === 'unusable') {
      found.push(prevents(TOPIC, `for ${whom}: ${facts.reason}`, null));
      continue;
    }
    const where = (...stores: readonly (StoreFile | null | undefined)[]): string =>
      `for ${whom} in ${stores.flatMap((it) => it?.path ?? []).join(' or ')}`;
    found.push(...checkKeyStore(where(settings.keyStore, settings.clientKeyStore), facts));
    found.push(...checkList(`for ${whom} in ${settings.revocation?.path}`, facts));
    if (checksOthers)
      found.push(...checkTrustStore(where(settings.trustStore, settings.serverTrustStore), facts));
    if (facts.handshakeFailure !== undefined) {
      const what = `for ${whom}: a handshake with ${settings.keyStore?.path} fails (${facts.handshakeFailure})`;
      const remedy = 'permit versions and cipher suites that fit its type of key';
      found.push(finding('warning', TOPIC, what, remedy));
    }
    if (settings === peers) found.push(...(await checkAsPeer(config!, facts, machine)));
    else found.push(...checkAsServer(settings, facts));
    const distrust = facts.own?.server.distrust;
    const lacksList = settings.revocation?.fetches && distrust?.code === 'UNABLE_TO_GET_CRL';
    if (settings !== peers && checksOthers && lacksList) {
      const what = `certificates like ${settings.keyStore?.path} will be refused: ${distrust.text}`;
      found.push(finding('warning', TOPIC, `for ${whom}: ${what}`, null));
    }
  }
  return found;
}

/** Finds a key store that this server can use, but that the other members refuse. */
async function checkAsPeer(
  config: Config,
  { own }: Usable,
  machine: StartMachine,
): Promise<readonly Finding[]> {
  if (own === undefined) return [];
  const { settings, clientAuth } = config.ensemble!.tls!;
  const refused = (clientAuth === 'none' ? [own.server] : [own.server, own.client]).find(
    // With self-signed certificates, a trust store often has those of the others only.
    ({ certificate, distrust }) =>
      distrust !== null && !(distrust.isForeign === true && certificate.isSelfIssued),
  );
  const names = await checkMemberNames(config, own, machine);
  if (refused === undefined) return names;
  const { isForeign, text } = refused.distrust!;
  const [keyStore, trustStore] =
    refused === own.client
      ? [outgoingKeyStore(settings), incomingTrustStore(settings)]
      : [settings.keyStore, settings.trustStore ?? settings.serverTrustStore];
  const refusal = `members with this configuration will refuse ${keyStore?.path}`;
  const when = refused === own.client ? ' when this server connects to them as a client' : '';
  const foreign = `no chain leads from its certificate to ${trustStore?.path}; use the key store of this member, add the intermediate certificates to it, or add its authority to the trust stores of all members`;
  return [
    finding('error', TOPIC, `${refusal}${when}: ${isForeign === true ? foreign : text}`, null),
    ...names,
  ];
}

/** The trust stores of clients are not known here, so only the certificate itself is judged. */
function checkAsServer({ keyStore }: TlsSettings, { own, nowMs }: Usable): readonly Finding[] {
  if (own === undefined) return [];
  const { certificate, distrust } = own.server;
  const fault =
    whyOtherUse(certificate, { side: 'server' }) ??
    (nowMs < certificate.notBeforeMs ? whyOutOfTime(certificate, nowMs) : null) ??
    (distrust?.code === 'CERT_REJECTED' || distrust?.code === 'CERT_REVOKED' ? distrust : null);
  if (fault === null) return [];
  return [finding('warning', TOPIC, `clients can refuse ${keyStore?.path}: ${fault.text}`, null)];
}

/** Java goes on trusting an authority that has expired, so its end is easily overlooked. */
function checkTrustStore(where: string, { deadlines, nowMs }: Usable): readonly Finding[] {
  const ending = deadlines.authorities
    .filter(({ endMs }) => endMs - nowMs < WARNING_DAYS * MS_PER_DAY)
    .map(({ subject, endMs }) => `${subject} ${describeEnd(endMs - nowMs)}`);
  if (ending.length === 0) return [];
  const what = `of the authorities ${where}, ${ending.join(', and ')}`;
  const remedy = 'renew it with the same key and subject, or its certificates will be refused';
  return [finding('warning', TOPIC, what, remedy)];
}

function checkKeyStore(where: string, { deadlines, keyCount, nowMs }: Usable): readonly Finding[] {
  const found = deadlines.certificates.flatMap(({ subject, endMs }) => {
    if (endMs - nowMs >= WARNING_DAYS * MS_PER_DAY) return [];
    const what = `the certificate ${where} ${describeEnd(endMs - nowMs)} (${subject})`;
    const remedy = 'renew it, as described under "Expired certificate" in docs/troubleshooting.md';
    return finding('warning', TOPIC, what, remedy);
  });
  const [own] = deadlines.certificates;
  if (keyCount === 1 || own === undefined) return found;
  const until = isoUtcTime(own.endMs).slice(0, 10);
  const what = `of the ${keyCount} certificates ${where}, the server shows ${own.subject}, valid until ${until}`;
  return [finding('note', TOPIC, what, null), ...found];
}

/** Many lists are valid for a few days only, so the warning waits for the last quarter. */
function checkList(where: string, { deadlines: { list }, nowMs }: Usable): readonly Finding[] {
  if (list === null) return [];
  const leftMs = list.endMs - nowMs;
  if (leftMs >= Math.min(WARNING_DAYS * MS_PER_DAY, (list.endMs - list.startMs) / 4)) return [];
  const what = `a revocation list ${where} ${describeEnd(leftMs)}`;
  const remedy =
    'issue a new one: without a valid list, all certificates of its authority are rejected';
  return [finding('warning', TOPIC, what, remedy)];
}

function describeEnd(leftMs: number): string {
  return leftMs < 0 ? 'has expired' : `expires in ${Math.floor(leftMs / MS_PER_DAY)} days`;
}
