import path from 'node:path';
import { withSlashes } from '../../lib/file-path.ts';
import { shellWord } from '../../lib/text/shell-word.ts';
import { isoUtcTime } from '../../lib/utc-time.ts';
import { fittedTable } from '../output/fitted-table.ts';
import type { ShellSyntax } from '../output/shell-syntax.ts';
import {
  ADMIN,
  AUTHORITY_FILE,
  type Authority,
  type Client,
  clientFolder,
  isMemberFolder,
  type Member,
  memberFolder,
} from './authority.ts';
import type { Change } from './changes.ts';
import {
  FILES,
  isInPlace,
  type Layout,
  placesOf,
  secureAddress,
  serverLine,
  subjectOf,
} from './config-texts.ts';

export type FileOutcome = {
  /** Relative path. */
  readonly file: string;
  /** A file is `retained` if another program has changed it. */
  readonly action: 'made' | 'replaced' | 'retained';
  /** Of a zoo.cfg that its server has rewritten: the keys in which it differs from a new one. */
  readonly keys?: readonly string[];
};

/** What a command of the group `okapi secure` has done. */
export type Outcome = {
  /** Whether the command is `okapi secure HOST…`. */
  readonly isSetUp: boolean;
  /** The folder: absolute, and as the command line has it. */
  readonly directory: string;
  readonly shown: string;
  readonly shell: ShellSyntax;
  readonly before: Authority | null;
  readonly authority: Authority;
  readonly change: Change;
  readonly files: readonly FileOutcome[];
};

/** Returns the keys, lists and tokens that could not be replaced. Configurations may be edited. */
export function blockedFiles(files: readonly FileOutcome[]): readonly string[] {
  return files
    .filter(({ file, action }) => action === 'retained' && !/\.cfg$|\/myid$/.test(file))
    .map(({ file }) => file);
}

/** Returns what was made, and the next commands. */
export function reportLines(outcome: Outcome): readonly string[] {
  const blocks = [fileLines(outcome), holderLines(outcome), ...nextSteps(outcome)];
  return blocks
    .filter((block) => block.length > 0)
    .flatMap((block) => ['', ...block])
    .slice(1);
}

function fileLines({ files, shown, before }: Outcome): readonly string[] {
  const titles = { made: 'made', replaced: 'replaced', retained: 'edited, so not replaced' };
  const rows = new Map<string, string[]>();
  for (const { file, action, keys } of files) {
    const key = `${path.dirname(file)}/`;
    if (keys !== undefined) {
      const what = `${path.basename(file)}; compare ${keys.join(', ')} with ${FILES.lines}`;
      rows.set(file, [key, `rewritten by its server, so not replaced: ${what}`]);
      continue;
    }
    const row = rows.get(key + action) ?? [key, `${titles[action]}:`];
    rows.set(key + action, [row[0]!, `${row[1]} ${path.basename(file)}`]);
  }
  if (rows.size === 0) return [`The files in ${shown} are up to date.`];
  const sorted = [...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);
  const own = [AUTHORITY_FILE, 'made: the keys that sign. Back it up, and copy it to no server'];
  return [
    `In ${shown}:`,
    ...fittedTable(before === null ? [own, ...sorted] : sorted, { indent: '  ' }),
  ];
}

function holderLines({ authority: { members, clients, issued } }: Outcome): readonly string[] {
  const row = (folder: string, what: string): string[] => {
    const endMs = issued.findLast((it) => it.folder === folder)?.expiresMs;
    return [folder, what, endMs === undefined ? '' : `until ${isoUtcTime(endMs).slice(0, 10)}`];
  };
  const idOf = (client: Client): string =>
    `x509:${subjectOf(client)}${client.name === ADMIN ? ', the super user' : ''}`;
  const rows = [
    ...members.map((it) => row(memberFolder(it), secureAddress(it))),
    ...clients.map((it) => row(clientFolder(it), idOf(it))),
  ];
  const all = new Set(issued.map(({ folder }) => folder));
  const revoked = [...all].filter((folder) => !rows.some(([name]) => name === folder));
  return [
    'Certificates:',
    ...fittedTable([...rows, ...revoked.map((it) => [it, 'revoked'])], { indent: '  ' }),
  ];
}

function nextSteps(outcome: Outcome): readonly (readonly string[])[] {
  const { isSetUp, authority, change, directory, shown, before } = outcome;
  const hasNewLines = outcome.files.some(
    ({ file, action }) => action === 'replaced' && file.endsWith(FILES.lines),
  );
  const changed = `${FILES.lines} has changed: make the same change in the zoo.cfg in use, and restart each server.`;
  const newLines = hasNewLines ? [changed] : [];
  if (change.member !== undefined) {
    const { member } = change;
    const line = word(`server.${member.id}=${serverLine(member)}`);
    const isPresent = before?.members.some(({ id }) => id === member.id) === true;
    const hint = `${member.host} has the files of server-${member.id} already. For a further member of that machine, write another port: HOST:PORT.`;
    return [
      isPresent ? [hint] : [],
      newLines,
      startSteps([member], outcome),
      [
        'Then make it a member of the running ensemble:',
        `  okapi member add ${line} ${asAdmin(shown)}`,
      ],
    ];
  }
  if (change.client !== undefined) return [clientSteps(change.client, shown), newLines];
  if (!isSetUp) return [...copySteps(outcome), removalSteps(outcome), newLines];
  const { plainPort } = authority.settings;
  const hint = `For servers that have a zoo.cfg, ${FILES.lines} has the lines to add: see docs/security.md.`;
  return [
    ...(before === null ? [] : copySteps(outcome)),
    startSteps(authority.members, outcome),
    [
      'Every client may change / at first. Close it, and create a protected znode:',
      `  ${outcome.shell.set('OKAPI_CLIENT_CONFIGURATION', joined(directory, ADMIN, FILES.clientCfg))}`,
      '  okapi acl / /zookeeper /zookeeper/quota --set world:anyone:r',
      '  okapi create /secret hush --acl auth',
    ],
    plainPort === null ? [] : [`Port ${plainPort} accepts clients without TLS or a certificate.`],
    hasNewLines ? newLines : [hint],
  ];
}

function startSteps(
  members: readonly Member[],
  { authority, directory, shown, shell }: Outcome,
): string[] {
  const layout: Layout = { ...authority, directory };
  const own = (member: Member): string => joined(shown, memberFolder(member));
  if (isInPlace(layout)) {
    return [
      'Start:',
      ...members.map((it) => `  ${shell.startServer(`${own(it)}/${FILES.zooCfg}`)}`),
    ];
  }
  return [
    'Copy and start, as the user that runs the server:',
    ...members.flatMap((member) => {
      const { folder, dataDir } = placesOf(member, layout);
      const [to, data] = [word(folder), word(dataDir)];
      const unpack = `mkdir -p ${to} ${data} && tar -xkC ${to} && cp -n ${to}/${FILES.myid} ${data}`;
      return [
        `  tar -cC ${word(own(member))} . | ssh ${member.host} ${word(unpack)}`,
        `  ssh ${member.host} ${word(`okapi start ${to}/${FILES.zooCfg}`)}`,
      ];
    }),
  ];
}

function clientSteps(client: Client, shown: string): readonly string[] {
  const folder = joined(shown, clientFolder(client));
  const file = word(joined(client.path ?? folder, FILES.clientCfg));
  const acl = `x509:${subjectOf(client)}:cdrwa`;
  return [
    'The servers need no change. Give the client a znode, and use it:',
    `  okapi create /${client.name} --acl ${acl} ${asAdmin(shown)}`,
    ...(client.path === null ? [] : [`  # copy the files of ${folder} to ${client.path}`]),
    `  okapi ls /${client.name} --client-configuration ${file}`,
  ];
}

/** Returns how replaced keys, lists and tokens reach the servers and clients. */
function copySteps({ authority, directory, shown, files }: Outcome): (readonly string[])[] {
  const layout: Layout = { ...authority, directory };
  const changed = files
    .filter(({ file, action }) => action !== 'retained' && /\.pem$|\/token$/.test(file))
    .map(({ file }) => file);
  const copies = authority.members.flatMap((member) => {
    const own = changed.filter((file) => path.dirname(file) === memberFolder(member));
    const host = member.host.includes(':') ? `[${member.host}]` : member.host;
    const target = word(`${host}:${placesOf(member, layout).folder}/`);
    const sources = own.map((file) => word(joined(shown, file))).join(' ');
    return own.length === 0 ? [] : [`  scp ${sources} ${target}`];
  });
  const reload = 'Running servers read the new files within 10 s';
  const servers = isInPlace(layout) ? [`${reload}.`] : [`${reload} after these copies:`, ...copies];
  const ofClients = changed.filter((file) => !isMemberFolder(file));
  return [
    copies.length === 0 ? [] : servers,
    ofClients.length === 0
      ? []
      : [`Replace the copies that clients have of ${ofClients.join(', ')}.`],
  ];
}

function removalSteps({ before, authority, shown }: Outcome): readonly string[] {
  const gone = before?.members.filter(({ id }) => !authority.members.some((it) => it.id === id));
  if (gone === undefined || gone.length === 0) return [];
  return [
    'A revoked server still counts for the quorum until it is removed:',
    `  okapi member remove ${gone.map(({ id }) => id).join(' ')} ${asAdmin(shown)}`,
  ];
}

function asAdmin(shown: string): string {
  return `--client-configuration ${word(joined(shown, ADMIN, FILES.clientCfg))}`;
}

/** Returns a word for the shell, with quotes only if it needs them. */
function word(text: string): string {
  return /^[\w./:=@-]+$/.test(text) ? text : shellWord(text);
}

/** Joins with `/`, which needs no quotes in a shell, and is also right for another machine. */
function joined(...parts: readonly string[]): string {
  return withSlashes(path.join(...parts));
}
