import { createHash, randomBytes } from 'node:crypto';
import { chown, mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { nullIfMissing } from '../../../lib/error-code.ts';
import { MEMBER_ISSUER } from '../../../security/tls/certificate-names.ts';
import { temporaryPath } from '../../../storage/disk/replace-file.ts';
import { renameFile } from '../../../storage/io/file-system.ts';
import { CommandError } from '../../command/exit.ts';
import {
  ADMIN,
  AUTHORITY_FILE,
  type Authority,
  clientFolder,
  FORMAT,
  isMemberFolder,
  memberFolder,
  parseAuthority,
} from '../authority.ts';
import type { Change } from '../changes.ts';
import {
  clientCfg,
  FILES,
  hostsOf,
  isInPlace,
  keysToReview,
  type Layout,
  secureLines,
  subjectOf,
  zooCfg,
} from '../config-texts.ts';
import type { FileOutcome } from '../secure-report.ts';
import { issue, makeIssuer, revocationList } from './certificates.ts';

/** Resolves with null if the folder has no authority. @throws CommandError */
export async function readAuthority(directory: string): Promise<Authority | null> {
  const file = path.join(directory, AUTHORITY_FILE);
  const bytes = await readFile(file).catch(nullIfMissing);
  return bytes === null ? null : parseAuthority(bytes.toString('utf8'), file);
}

/**
 * Brings the files of a folder up to date. The authority is written first, and each file
 * atomically: no certificate exists that cannot be revoked, and the next run completes an
 * interrupted one. A file that another program has written is never replaced.
 *
 * @param directory absolute path
 * @param before null if the folder is new
 * @throws CommandError
 */
export async function updateFolder(
  directory: string,
  { before, change, nowMs }: { before: Authority | null; change: Change; nowMs: number },
): Promise<{ readonly authority: Authority; readonly files: readonly FileOutcome[] }> {
  const base = before ?? (await newAuthority(nowMs));
  const token = change.needsNewToken === true ? newToken() : base.token;
  const planned: Authority = { ...base, ...change.roster, token };
  const texts = new Map(configTexts(planned, directory));
  const issued = [...planned.issued];
  for (const { folder, file, issuer, ...request } of holdersOf(planned)) {
    const last = issued.findLast((it) => it.folder === folder);
    const hash = await hashOfFile(path.join(directory, file));
    const isCurrent =
      last?.hash === hash &&
      last.revokedMs === null &&
      isDeepStrictEqual(last.hosts, request.hosts);
    if (isCurrent && change.renewed?.includes(folder) !== true) continue;
    if (hash !== null && base.written[file]?.includes(hash) !== true) {
      // It is reported below. A certificate that is not written is not recorded.
      texts.set(file, '');
      continue;
    }
    const { text, ...facts } = await issue(issuer, request, nowMs);
    texts.set(file, text);
    issued.push({ folder, ...facts, hosts: request.hosts, hash: hashOf(text), revokedMs: null });
  }
  for (const [file, text] of await revocationTexts(planned, directory)) texts.set(file, text);

  const written = { ...base.written };
  const files: FileOutcome[] = [];
  for (const [file, text] of texts) {
    const hash = await hashOfFile(path.join(directory, file));
    if (hash === hashOf(text) && text !== '') continue;
    if (hash === null || written[file]?.includes(hash) === true) {
      written[file] = hash === null ? [hashOf(text)] : [hash, hashOf(text)];
      files.push({ file, action: hash === null ? 'made' : 'replaced' });
    } else if (before === null) {
      throw new CommandError(
        `cannot make a new CA: ${path.join(directory, file)} exists without ${AUTHORITY_FILE}; restore that file, or use another --dir`,
      );
    } else if (written[file]?.at(-1) !== hashOf(text)) {
      const present = await readFile(path.join(directory, file), 'utf8');
      const keys = file.endsWith(FILES.zooCfg) ? keysToReview(present, text) : null;
      if (keys?.length !== 0) files.push({ file, action: 'retained', ...(keys && { keys }) });
    }
  }
  const authority: Authority = { ...planned, issued, written };
  if (!isDeepStrictEqual(authority, before)) {
    const text = `${JSON.stringify(authority, null, 2)}\n`;
    await writePrivately(path.join(directory, AUTHORITY_FILE), text);
  }
  for (const { file, action } of files) {
    if (action !== 'retained') await writePrivately(path.join(directory, file), texts.get(file)!);
  }
  return { authority, files };
}

async function newAuthority(nowMs: number): Promise<Omit<Authority, keyof Change['roster']>> {
  // The issuers of two ensembles can be in one trust store, where Java indexes them by name.
  const id = randomBytes(4).toString('hex');
  return {
    format: FORMAT,
    memberIssuer: await makeIssuer(MEMBER_ISSUER + id, nowMs),
    clientIssuer: await makeIssuer(`CN=Okapi clients ${id}`, nowMs),
    token: newToken(),
    allowsBackups: true,
    written: {},
  };
}

function newToken(): string {
  return randomBytes(32).toString('hex');
}

function holdersOf(authority: Authority) {
  const { members, clients, memberIssuer, clientIssuer, settings } = authority;
  return [
    ...members.map((member) => ({
      folder: memberFolder(member),
      file: `${memberFolder(member)}/${FILES.memberKey}`,
      issuer: memberIssuer,
      // No client can have this name.
      subject: `CN=${memberFolder(member)}`,
      hosts: hostsOf(member, authority),
      days: settings.days,
    })),
    ...clients.map((client) => ({
      folder: clientFolder(client),
      file: `${clientFolder(client)}/${FILES.clientKey}`,
      issuer: clientIssuer,
      subject: subjectOf(client),
      hosts: [],
      days: settings.days,
    })),
  ];
}

/** Returns the files whose content follows from the authority alone, by relative path. */
function* configTexts(authority: Authority, directory: string): Generator<[string, string]> {
  const layout: Layout = { ...authority, directory };
  const ca = authority.memberIssuer.certificate;
  const token = `${authority.token}\n`;
  for (const member of authority.members) {
    const folder = memberFolder(member);
    yield [`${folder}/${FILES.zooCfg}`, zooCfg(member, layout)];
    yield [`${folder}/${FILES.lines}`, secureLines(member, layout)];
    yield [`${isInPlace(layout) ? `data-${member.id}` : folder}/${FILES.myid}`, `${member.id}\n`];
    yield [`${folder}/${FILES.ca}`, ca];
    yield [`${folder}/${FILES.clientsCa}`, authority.clientIssuer.certificate + ca];
    yield [`${folder}/${FILES.token}`, token];
  }
  for (const client of authority.clients) {
    const folder = clientFolder(client);
    yield [`${folder}/${FILES.clientCfg}`, clientCfg(client, layout)];
    yield [`${folder}/${FILES.ca}`, ca];
    if (client.name === ADMIN) yield [`${folder}/${FILES.token}`, token];
  }
}

/** Returns the revocation lists that are missing or outdated, by relative path. */
async function revocationTexts(
  { members, clients, issued, memberIssuer, clientIssuer }: Authority,
  directory: string,
): Promise<readonly [string, string][]> {
  const revoked = issued.filter(({ revokedMs }) => revokedMs !== null);
  const ofMembers = revoked.filter(({ folder }) => isMemberFolder(folder));
  const ofClients = revoked.filter(({ folder }) => !isMemberFolder(folder));
  const memberList = await revocationList(memberIssuer, ofMembers);
  const bothLists = memberList + (await revocationList(clientIssuer, ofClients));
  const wanted = [
    ...members.map((it) => [memberFolder(it), revoked.length, bothLists] as const),
    ...clients.map((it) => [clientFolder(it), ofMembers.length, memberList] as const),
  ];
  const texts: [string, string][] = [];
  for (const [folder, count, lists] of wanted) {
    const file = `${folder}/${FILES.revoked}`;
    // Each signature is different, so this line tells whether a file is up to date.
    const head = `# Revoked certificates: ${count}\n`;
    const present = await readFile(path.join(directory, file)).catch(nullIfMissing);
    if (present?.toString('utf8').startsWith(head) !== true) texts.push([file, head + lists]);
  }
  return texts;
}

/** Writes a file with mode 600 atomically. If root replaces a file, the owner stays. */
async function writePrivately(file: string, text: string): Promise<void> {
  await mkdir(path.dirname(file), { recursive: true, mode: 0o700 });
  const temporary = temporaryPath(file);
  await rm(temporary, { force: true });
  await writeFile(temporary, text, { flag: 'wx', mode: 0o600, flush: true });
  const old = process.getuid?.() === 0 ? await stat(file).catch(() => null) : null;
  if (old !== null) await chown(temporary, old.uid, old.gid);
  await renameFile(temporary, file);
}

async function hashOfFile(file: string): Promise<string | null> {
  const bytes = await readFile(file).catch(nullIfMissing);
  return bytes === null ? null : hashOf(bytes);
}

function hashOf(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}
