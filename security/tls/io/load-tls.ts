import { readFile } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { decodeText } from '../../../lib/decode-text.ts';
import { DerError } from '../../der.ts';
import { chooseKey, whyKeyUnusable } from '../choose-key.ts';
import { DEFAULT_SUITES, permitSuites } from '../cipher-suites.ts';
import { readKeyStore, readTrustStore } from '../key-store.ts';
import { damaged, KeyStoreError } from '../key-store-error.ts';
import { RevocationList, splitLists } from '../revocation-list.ts';
import {
  type Revocation,
  type RevocationSettings,
  type StoreFile,
  type TlsContext,
  type TlsSettings,
  toClientContext,
} from '../tls-settings.ts';

/**
 * Reads the files of `settings`, and checks that TLS can use them.
 *
 * @throws {KeyStoreError} if a file cannot be read or used
 * @throws {CipherSuiteError} if a cipher suite is unknown
 */
export async function loadTls(settings: TlsSettings): Promise<TlsContext> {
  const { keyStore, trustStore, clientKeyStore, serverTrustStore } = settings;
  const { cipherSuites, groups, allowSha1, revocation } = settings;
  if (settings.securityFile !== undefined) await checkSecurityFile(settings.securityFile);
  const suites = permitSuites(cipherSuites ?? DEFAULT_SUITES, settings);
  const own = await loadKeys(settings, { ...suites, allowSha1: allowSha1 === true });
  const trusted = trustStore && (await loadTrusted(trustStore, 'trustStore'));
  const ca = serverTrustStore ? await loadTrusted(serverTrustStore, 'server.trustStore') : trusted;
  const context: TlsContext = {
    ...suites,
    ...own,
    // Java trusts each certificate of a trust store, even if another authority issued it.
    ...(ca && { ca, allowPartialTrustChain: true }),
    ...(serverTrustStore && trusted && { asClient: { ...own.asClient, ca: trusted } }),
    ...(groups && { ecdhCurve: groups.join(':') }),
    ...(allowSha1 === true && { allowSha1 }),
    ...(revocation && { revocation: await loadRevocation(revocation) }),
  };
  checkContext(context, keyStore, 'keyStore');
  if (clientKeyStore) checkContext(toClientContext(context), clientKeyStore, 'client.keyStore');
  else if (context.asClient) checkContext(toClientContext(context), keyStore, 'keyStore');
  return context;
}

/**
 * Reads the file with revocation lists, if there is one.
 *
 * @throws {KeyStoreError} if it cannot be read, or one of its lists is invalid
 */
export async function loadRevocation({ path, fetches }: RevocationSettings): Promise<Revocation> {
  if (path === null) return { lists: [], fetches };
  const what = `${path} (crl.location)`;
  const bytes = await readBytes(path, what);
  try {
    return { lists: splitLists(bytes).map((der) => new RevocationList(der).der), fetches };
  } catch (error) {
    if (!(error instanceof DerError)) throw error;
    const remedy = 'write the complete list of each authority to it, as openssl ca -gencrl does';
    throw new KeyStoreError('DAMAGED', error.message, remedy, what);
  }
}

/** Most such files only set how long Java caches names, which must not prevent the start. */
async function checkSecurityFile(path: string): Promise<void> {
  const what = `${path} (java.security.properties)`;
  const text = decodeText(await readBytes(path, what));
  const name =
    /^\s*(jdk\.(tls|certpath)\.disabledAlgorithms|jdk\.disabled\.namedCurves|ocsp\.enable(?=\W+true))/m.exec(
      text,
    )?.[1];
  if (name === undefined) return;
  const remedy = 'remove it, and set the keys for versions, suites and revocation lists as needed';
  throw new KeyStoreError('UNSUPPORTED', `its ${name} would have no effect`, remedy, what);
}

/** The setting that names a file, without its prefix. */
type StoreSetting = 'keyStore' | 'trustStore' | 'client.keyStore' | 'server.trustStore';

type OwnKeys = Pick<TlsContext, 'key' | 'cert' | 'asClient' | 'keyCount'>;

async function loadKeys(
  { keyStore, clientKeyStore }: TlsSettings,
  context: TlsContext,
): Promise<OwnKeys> {
  const keys = keyStore ? await readStore(keyStore, 'keyStore', readKeyStore) : [];
  const clientKeys = clientKeyStore
    ? await readStore(clientKeyStore, 'client.keyStore', readKeyStore)
    : keys;
  if (clientKeys.length === 0) return {};
  const use = { ...context, nowMs: Date.now() };
  const asClient = chooseKey(clientKeys, { ...use, side: 'client' });
  if (keyStore === null) return { asClient };
  const asServer = chooseKey(keys, { ...use, side: 'server' });
  const problem = whyKeyUnusable(asServer, context);
  if (problem !== null) {
    const { reason, remedy } = problem;
    throw new KeyStoreError('UNUSABLE', reason, remedy, describe(keyStore, 'keyStore'));
  }
  return {
    ...asServer,
    ...((keys.length > 1 || clientKeys.length > 1) && { keyCount: keys.length }),
    ...(asClient !== asServer && { asClient }),
  };
}

function loadTrusted(store: StoreFile, setting: StoreSetting): Promise<string[]> {
  // Java reads the trust store of its flag without a password, too.
  return readStore(store, setting, (bytes, password) =>
    readTrustStore(bytes, password === '' && store.flag !== undefined ? null : password),
  );
}

async function readStore<Content>(
  store: StoreFile,
  setting: StoreSetting,
  read: (bytes: Uint8Array, password: string) => Content,
): Promise<Content> {
  const what = describe(store, setting);
  const bytes = await readBytes(store.path, what);
  const password = await readPassword(store, setting);
  try {
    return read(bytes, password);
  } catch (error) {
    if (error instanceof DerError) throw damaged(error.message).in(what);
    throw error instanceof KeyStoreError ? error.in(what) : error;
  }
}

/** As in Apache ZooKeeper, a line break at the end of the file is not a part of the password. */
async function readPassword(
  { password, passwordPath }: StoreFile,
  setting: StoreSetting,
): Promise<string> {
  if (passwordPath === undefined) return password;
  const bytes = await readBytes(passwordPath, `${passwordPath} (${setting}.passwordPath)`);
  return bytes.toString('utf8').replace(/\r?\n$/, '');
}

function readBytes(path: string, what: string): Promise<Buffer> {
  return readFile(path).catch((error: Error) => {
    const remedy = 'check the path in the configuration and the permissions of the file';
    throw new KeyStoreError('UNREADABLE', error.message, remedy, what);
  });
}

/** Finds problems that would otherwise end every connection, such as a key that is too short. */
function checkContext(
  context: TlsContext,
  keyStore: StoreFile | null,
  setting: StoreSetting,
): void {
  try {
    createSecureContext(context);
  } catch (error) {
    if (keyStore === null) throw error;
    const reason = `TLS rejects it (${(error as Error).message})`;
    const remedy = 'create a new key and certificate';
    throw new KeyStoreError('UNUSABLE', reason, remedy, describe(keyStore, setting));
  }
}

function describe({ path, flag }: StoreFile, setting: StoreSetting): string {
  return `${path} (${flag ?? `${setting}.location`})`;
}
