import { asBuffer } from '../../lib/as-buffer.ts';
import { type Certificate, readCertificate } from './certificate.ts';
import { hasIssued, readTrusted } from './certificate-chain.ts';
import { fromPem } from './pem.ts';
import { RevocationList } from './revocation-list.ts';
import type { TlsContext } from './tls-settings.ts';

/** When the files of TLS must have been renewed. Times are in ms since 1970. */
export type Deadlines = {
  /** The certificates that the server shows, its own first, each subject once. */
  readonly certificates: readonly { readonly subject: string; readonly endMs: number }[];
  /** The trusted authorities, each with the end of its latest renewal; earliest first. */
  readonly authorities: readonly {
    readonly subject: string;
    readonly endMs: number;
    /** Whether it has signed a certificate that the server shows. */
    readonly isOwn: boolean;
  }[];
  /** The list of the file that ends first, of the newest of each issuer; null without a file. */
  readonly list: { readonly startMs: number; readonly endMs: number } | null;
};

export const MS_PER_DAY = 86_400_000;

/** Returns the deadlines of a context that `loadTls` has returned. */
export function deadlinesOf({ cert = '', ca = [], asClient, revocation }: TlsContext): Deadlines {
  const ends = new Map<string, number>();
  const shown = fromPem(cert + (asClient?.cert ?? '')).map(readCertificate);
  for (const { name, notAfterMs } of shown) {
    ends.set(name, Math.min(notAfterMs, ends.get(name) ?? notAfterMs));
  }
  const lists = (revocation?.lists ?? [])
    .map((der) => new RevocationList(asBuffer(der)))
    .sort((a, b) => a.nextUpdateMs - b.nextUpdateMs);
  const first = lists.find((list) => lists.findLast((it) => it.issuer === list.issuer) === list);
  return {
    certificates: [...ends].map(([subject, endMs]) => ({ subject, endMs })),
    authorities: authoritiesOf([...ca, ...(asClient?.ca ?? [])].flatMap(readTrusted), shown),
    list: first === undefined ? null : { startMs: first.thisUpdateMs, endMs: first.nextUpdateMs },
  };
}

function authoritiesOf(
  trusted: readonly Certificate[],
  shown: readonly Certificate[],
): Deadlines['authorities'] {
  const all = trusted
    .filter(({ x509, isFirstVersion, isSelfIssued }) => x509.ca || (isFirstVersion && isSelfIssued))
    .sort((a, b) => a.notAfterMs - b.notAfterMs);
  return all
    .filter((it) => all.findLast(({ name, key }) => name === it.name && key.equals(it.key)) === it)
    .map((it) => ({
      subject: it.name,
      endMs: it.notAfterMs,
      isOwn: shown.some((each) => hasIssued(it, each)),
    }));
}
