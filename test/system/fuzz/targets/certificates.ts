import { X509Certificate } from 'node:crypto';
import {
  DerError,
  DerReader,
  der,
  derBits,
  derInteger,
  derTime,
  Tag,
  toBits,
  toCount,
  toInteger,
  toOctets,
  toOid,
  toTime,
} from '../../../../security/der.ts';
import {
  type Certificate,
  checkNamesReadable,
  MAX_CERTIFICATE_BYTES,
  readCertificate,
} from '../../../../security/tls/certificate.ts';
import { whyOtherHost } from '../../../../security/tls/certificate-names.ts';
import { whyPathInvalid } from '../../../../security/tls/certificate-rules.ts';
import { isDistinguishedName, subjectOf } from '../../../../security/tls/distinguished-name.ts';
import { READS_ANY_CERTIFICATE } from '../../../../security/tls/io/peer-verifier.ts';
import {
  MAX_LIST_BYTES,
  RevocationList,
  splitLists,
} from '../../../../security/tls/revocation-list.ts';
import { extensions, issue, listOf, rsaKey } from '../../../support/pki.ts';
import { accepts, type Target } from '../target.ts';

const LIST_URL = 'http://ca.test/list';

/** Certificates are judged as if their signatures were right, so that mutations reach the rules. */
export function certificatesTarget(): Target {
  const { keyUsage, permittedHost, policy, purpose, requireExplicitPolicy, listScope } = extensions;
  const root = issue({ name: 'root', isAuthority: true, key: rsaKey(1024) });
  const limits = [keyUsage(6), permittedHost('test'), policy(1), requireExplicitPolicy()];
  const middle = issue({
    name: 'middle',
    by: root,
    isAuthority: true,
    pathLength: 1,
    extensions: limits,
  });
  const uses = [keyUsage(0x80), purpose('client'), policy(1)];
  const leaf = issue({
    name: ' zk,ü',
    by: middle,
    host: '*.test',
    listUrl: LIST_URL,
    extensions: uses,
  });
  const path = [leaf, middle, root].map((it) => readCertificate(it.der));
  const list = listOf(middle, { revoked: [leaf], extensions: [listScope(LIST_URL)] });
  const listInPem = `-----BEGIN X509 CRL-----\n${list.toString('base64')}\n-----END X509 CRL-----\n`;
  const use = { side: 'client', nowMs: Date.now() } as const;
  return {
    sources: /^security\/(der|tls\/(certificate|distinguished|revocation|signature))/,
    entries: [
      {
        name: 'certificate',
        format: 'der',
        maxBytes: MAX_CERTIFICATE_BYTES,
        seeds: [leaf.der, middle.der, root.der],
        async run(input) {
          // As `getPeerCertificate` in PeerVerifier, which refuses the peer after any error.
          const convert = () => new X509Certificate(input).toLegacyObject();
          if (READS_ANY_CERTIFICATE && !(await accepts(Error, convert))) return false;
          let read!: Certificate;
          const isRead = await accepts(DerError, () => {
            read = readCertificate(input);
            for (const at of path.keys()) whyPathInvalid(path.with(at, read), use);
            checkNamesReadable(read);
          });
          if (!isRead) return false;
          // Nothing catches an error about a certificate that has been accepted.
          subjectOf(input);
          for (const followsHttps of [true, false]) {
            whyOtherHost(read.x509, ['10.0.0.1', 'zk.test'], { followsHttps, looksUpNames: false });
          }
          return true;
        },
      },
      {
        name: 'revocation list',
        format: 'der',
        maxBytes: MAX_LIST_BYTES,
        seeds: [list, listOf(root), Buffer.from(listInPem)],
        run: (input) =>
          accepts(DerError, () => {
            const lists = splitLists(input).map((it) => new RevocationList(it));
            const first = lists[0]!;
            first.whyOutOfTime(use.nowMs);
            return [first.isSignedBy(path[1]!), first.covers(path[0]!), first.revokes(path[0]!)];
          }),
      },
      {
        name: 'value in DER',
        format: 'der',
        maxBytes: MAX_CERTIFICATE_BYTES,
        seeds: [
          derInteger(300),
          derBits(1),
          derTime(0),
          der(Tag.OID, Buffer.of(42, 134, 72)),
          der(0x24, der(Tag.OCTET_STRING)),
        ],
        async run(input) {
          const results = [toBits, toCount, toInteger, toOctets, toOid, toTime].map((convert) =>
            accepts(DerError, () => convert(new DerReader(input).next())),
          );
          return (await Promise.all(results)).includes(true);
        },
      },
      {
        name: 'name in an ACL',
        format: 'bytes',
        // A tenth of the limit: a million separators need about 300 ms, which is linear.
        maxBytes: 100_000,
        seeds: [subjectOf(leaf.der), 'CN="a,b"+OID.1.2=#0c0161; O=\\41'].map((it) =>
          Buffer.from(it),
        ),
        run: (input) => isDistinguishedName(input.toString()),
      },
    ],
  };
}
