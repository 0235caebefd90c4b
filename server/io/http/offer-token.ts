import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Config } from '../../../config/config-type.ts';
import { type ListeningPort, parseMemberReport } from '../../../health/member-report.ts';
import { machineMs, serveLocally } from '../../../lib/io/local-service.ts';
import type { Log } from '../../../lib/log.ts';
import { PRIVATE_MODE } from '../../../storage/io/file-access.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import { adminTokenFile } from '../../clients/secrets/secret-store.ts';
import { memberPortsOf, OFFER_PREFIX, signOffer } from '../../ops/http/token-offer.ts';
import { readTokenFile } from './token-file.ts';

export type TokenOffersPorts = {
  /** Returns the server's reply to `memb`. */
  readonly memberReport: () => string;
  readonly log: Log;
};

/** Lets the commands on this machine find the admin token; see `token-offer.ts`. */
export class TokenOffers {
  readonly #config: Pick<Config, 'dataDir' | 'http'>;
  readonly #ports: TokenOffersPorts;
  /** Resolves with the function that closes the socket. */
  #open: Promise<(() => void) | undefined> = Promise.resolve(undefined);

  constructor(config: Pick<Config, 'dataDir' | 'http'>, ports: TokenOffersPorts) {
    this.#config = config;
    this.#ports = ports;
  }

  /** Offers the token for these ports, instead of the earlier ones. Never rejects. */
  async setPorts(own: readonly ListeningPort[]): Promise<void> {
    this.#open = this.#open.then((close) => {
      close?.();
      return own.length === 0 ? undefined : this.#serve(own);
    });
    await this.#open;
  }

  async #serve(own: readonly ListeningPort[]): Promise<(() => void) | undefined> {
    const { memberReport, log } = this.#ports;
    const { dataDir, http } = this.#config;
    const tokenFile = resolve(adminTokenFile(this.#config));
    const saltFile =
      (http?.tokenFile ?? null) === null ? null : resolve(dataDir, METADATA.dataDir.adminSalt);
    const sinceMs = machineMs();
    try {
      const salt = saltFile === null ? '' : keptSalt(saltFile);
      const prefix = OFFER_PREFIX + own.map(({ port }) => `${port}-`).join('');
      return await serveLocally(prefix, (challenge) => {
        const facts = readTokenFile(tokenFile);
        if (!('token' in facts)) return '';
        const report = parseMemberReport(memberReport());
        const offer = {
          tokenFile,
          saltFile,
          own,
          sinceMs,
          members: report ? memberPortsOf(report) : [],
        };
        return signOffer(offer, challenge, { token: facts.token, salt });
      });
    } catch (error) {
      log.warn(
        { reason: (error as Error).message, tokenFile },
        'commands on this machine cannot find the admin token; pass its file with --token-file',
      );
      return undefined;
    }
  }
}

/** Returns the line of the file. Replaces a file that this user cannot use. */
function keptSalt(file: string): string {
  const kept = readTokenFile(file);
  if ('token' in kept) return kept.token;
  const salt = randomBytes(32).toString('base64url');
  rmSync(file, { force: true });
  writeFileSync(file, `${salt}\n`, { mode: PRIVATE_MODE, flag: 'wx' });
  return salt;
}
