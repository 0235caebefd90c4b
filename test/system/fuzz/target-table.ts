import type { Target } from './target.ts';

/** The targets are loaded late, since V8 counts only in code that it compiles afterwards. */
export const TARGETS: Readonly<Record<string, () => Promise<Target>>> = {
  kerberos: async () => (await import('./targets/kerberos.ts')).kerberosTarget(),
  certificates: async () => (await import('./targets/certificates.ts')).certificatesTarget(),
  'digest-md5': async () => (await import('./targets/digest-md5.ts')).digestMd5Target(),
  'client-port': async () => (await import('./targets/client-port.ts')).clientPortTarget(),
  'peer-ports': async () => (await import('./targets/peer-ports.ts')).peerPortsTarget(),
  http: async () => (await import('./targets/http.ts')).httpTarget(),
};
