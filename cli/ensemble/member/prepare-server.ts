import { digestId } from '../../../client/digest-id.ts';
import { HIDDEN } from '../../../config/given-settings.ts';
import { type SettingValues, SUPER_DIGEST } from '../../../config/shared-settings.ts';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { ServerLine } from '../../../election/membership/server-line.ts';
import { type Address, addressText } from '../../../health/address.ts';
import { referenceOf } from '../../../health/assess-health.ts';
import type { LearnedEnsemble } from '../../../health/learned-ensemble.ts';
import { type MemberSettings, parseMemberSettings } from '../../../health/member-report.ts';
import { shellWord } from '../../../lib/text/shell-word.ts';
import type { TargetPorts } from '../../command/context.ts';
import { CommandError } from '../../command/exit.ts';
import { type NewServerFiles, newServerFiles } from './new-server-files.ts';
import type { RunningEnsemble } from './running-ensemble.ts';
import type { Steps } from './steps.ts';

export type Preparation = {
  readonly ensemble: RunningEnsemble;
  readonly learned: LearnedEnsemble;
  readonly config: QuorumConfig;
  /** The new server, with the role in which it starts. */
  readonly own: ServerLine;
};

/** Returns the files of a new server, with the settings that the members tell. */
export async function prepareFiles(
  { ensemble, learned, config, own }: Preparation,
  {
    args,
    ports,
  }: { readonly args: { readonly 'data-dir': string | null }; readonly ports: TargetPorts },
): Promise<NewServerFiles> {
  const answering = learned.members.flatMap(({ probeResult }) => probeResult ?? []);
  const replies = await Promise.all(answering.map(({ address }) => askSettings(address, ports)));
  const memberDirs = replies.flatMap(({ dataDir }) => dataDir ?? []);
  const told =
    referenceOf(learned.members, learned.leader)?.settings ??
    replies.find(({ settings }) => settings !== undefined)?.settings ??
    {};
  const settings = { ...told, ...(await knownSecrets(told, ports.auth, ensemble)) };
  const witnesses = [...learned.witnesses].filter((id) => config.servers.has(id));
  return newServerFiles(config, {
    own,
    witnesses,
    settings,
    memberDirs,
    dataDir: args['data-dir'],
  });
}

/** Asks by `conf`, or as an administrator if the whitelist lacks that word. */
async function askSettings(address: Address, ports: TargetPorts): Promise<Partial<MemberSettings>> {
  const conf = await ports.servers.askWord(address, 'conf');
  const dataDir = /^dataDir=(.+)\/version-2$/m.exec(typeof conf === 'string' ? conf : '')?.[1];
  if (dataDir !== undefined) return { dataDir };
  // Apache's server has no HTTP on this port.
  const reply = await ports.http('GET', '/settings', addressText(address)).catch(() => null);
  return parseMemberSettings(reply?.text ?? '') ?? {};
}

/** No server reveals `superDigest`, but it follows from the password of the superuser. */
async function knownSecrets(
  told: SettingValues,
  auth: string | null,
  ensemble: RunningEnsemble,
): Promise<SettingValues> {
  const [, user, password] = /^digest:([^:]*):(.*)$/s.exec(auth ?? '') ?? [];
  const isUsual =
    told[SUPER_DIGEST] === HIDDEN && told['DigestAuthenticationProvider.digestAlg'] === 'SHA1';
  // With a certificate, the session can be that of another superuser.
  const isOnlySuperuser = told['X509AuthenticationProvider.superUser'] === '';
  if (user === undefined || password === undefined || !isUsual || !isOnlySuperuser) return {};
  return (await ensemble.isSuperuser()) ? { [SUPER_DIGEST]: digestId(user, password) } : {};
}

/**
 * Writes the files on this machine. Those that an interrupted command has written are accepted.
 *
 * @throws CommandError if a file has another content, or if the directory has the data of a server
 */
export async function writeFiles(
  { dataDir, myid, zooCfg, remarks }: NewServerFiles,
  target: string,
  { ports, steps }: { readonly ports: TargetPorts; readonly steps: Steps },
): Promise<void> {
  const idFile = `${dataDir}/myid`;
  const missing: (readonly [path: string, text: string])[] = [];
  for (const [path, text] of [
    [idFile, myid],
    [target, zooCfg],
  ] as const) {
    const present = await ports.readText(path);
    if (present === null) missing.push([path, text]);
    else if (present !== text) {
      throw new CommandError(
        `cannot write ${path}: it exists with another content; name another place with --write and --data-dir`,
      );
    }
  }
  if (missing.length > 0 && ports.exists(`${dataDir}/version-2`)) {
    throw new CommandError(
      `cannot prepare ${dataDir}: it has the data of a server; name another directory with --data-dir`,
    );
  }
  for (const [path, text] of missing) await ports.writeNewFile(path, text);
  const text = `wrote ${target} and ${idFile}. Start the server (okapi start ${shellWord(target)}), and run this command again without --write`;
  steps.show('written', { zooCfg: target, myid: idFile }, text);
  steps.remarks(remarks);
}
