import type { Config } from '../../../config/config-type.ts';
import { possibleClientTls } from '../../../config/secure-port.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { AuthenticationProvider } from './authentication-provider.ts';
import { DigestProvider, type DigestProviderOptions } from './digest-provider.ts';
import { IpProvider } from './ip-provider.ts';
import { SaslProvider } from './sasl-provider.ts';
import { X509Provider } from './x509-provider.ts';

/** The schemes that can match an ACL entry, as plain data for another thread; null if disabled. */
export type SchemesConfig = {
  readonly digest: DigestProviderOptions | null;
  readonly x509: Pick<Config, 'superCertificate'> | null;
  readonly sasl: Pick<Config['sasl'], 'anyUserId'> | null;
};

/**
 * Returns the schemes of the configuration. `world` and `auth` need none, and `digest` implements
 * `super`.
 */
export function authenticationProviders(
  config: Config,
  metrics: ServerMetrics,
): AuthenticationProvider[] {
  const providers = aclProviders(schemesOf(config));
  if (isListed('ensemble', config)) {
    providers.push(new EnsembleProvider(config.ensembleNames, metrics));
  }
  return providers;
}

export function schemesOf(config: Config): SchemesConfig {
  const { superDigest, digestAlg: algorithm, superCertificate } = config;
  // A leader without a TLS port checks the ACLs for the members that have one.
  const hasTls = possibleClientTls(config) !== null || config.servers.some((it) => it.secureClient);
  const hasDigest = config.digestAuthEnabled || isListed('digest', config);
  return {
    digest: hasDigest ? { superDigest, algorithm } : null,
    x509: hasTls || isListed('x509', config) ? { superCertificate } : null,
    sasl: isListed('sasl', config) ? { anyUserId: config.sasl.anyUserId } : null,
  };
}

/** Returns the schemes that can match an ACL entry, which `ensemble` cannot. */
export function aclProviders({ digest, x509, sasl }: SchemesConfig): AuthenticationProvider[] {
  return [
    new IpProvider(),
    ...(digest === null ? [] : [new DigestProvider(digest)]),
    ...(x509 === null ? [] : [new X509Provider(x509.superCertificate)]),
    ...(sasl === null ? [] : [new SaslProvider(sasl.anyUserId)]),
  ];
}

function isListed(name: string, { authProviders }: Config): boolean {
  return authProviders.some(({ scheme }) => scheme === name);
}

/**
 * The scheme `ensemble`: a client presents the name of the ensemble that it expects. It proves no
 * identity, and no ACL entry can have this scheme.
 */
class EnsembleProvider implements AuthenticationProvider {
  readonly scheme = 'ensemble';
  readonly authenticates = false;
  readonly #names: readonly string[];
  readonly #metrics: ServerMetrics;

  /** @param names names of this ensemble; empty if every name is accepted */
  constructor(names: readonly string[], metrics: ServerMetrics) {
    this.#names = names;
    this.#metrics = metrics;
  }

  expectsOther(data: Uint8Array | null): boolean {
    if (data === null || data.length === 0 || this.#names.length === 0) {
      this.#metrics.ensemble_auth_skip.add(1);
      return false;
    }
    if (this.#names.includes(Buffer.from(data).toString('utf8'))) {
      this.#metrics.ensemble_auth_success.add(1);
      return false;
    }
    this.#metrics.ensemble_auth_fail.add(1);
    return true;
  }

  authenticate(): readonly Id[] {
    return [];
  }

  isValid(): boolean {
    return false;
  }

  matches(): boolean {
    return false;
  }

  keysMatching(): readonly string[] {
    return [];
  }

  userName(id: string): string {
    return id;
  }
}
