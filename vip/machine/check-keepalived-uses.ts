import type { Diagnostics } from '../config/diagnostics.ts';
import type { Command } from '../config/model.ts';
import { findProgram, type ProgramSearch } from './script-problem.ts';

/** The name as an operand, but not as a part of a path or of another name. */
const NAME = String.raw`(?<![\w./-])(?:/(?:usr/)?(?:local/)?(?:keepalived/)?s?bin/)?keepalived(?:\.service)?(?![\w./-])`;
/** The rest of a simple command. */
const OPERANDS = String.raw`\s(?:[^;&|]*?)`;
const WAYS: readonly (readonly [KeepalivedUse['by'], RegExp])[] = [
  ['init script', /\/(?:init\.d|rc\.d)\/keepalived\b(?![./-])|\brckeepalived\b/],
  ['unit', new RegExp(String.raw`(?<![\w.-])(?:systemctl|service)${OPERANDS}${NAME}`)],
  [
    'init script',
    new RegExp(String.raw`\b(?:rc-service|invoke-rc\.d|supervisorctl|monit|sv)${OPERANDS}${NAME}`),
  ],
  [
    'process name',
    new RegExp(String.raw`\b(?:killall|pkill|pidof|pgrep|killproc|ps)${OPERANDS}${NAME}`),
  ],
  [
    'process name',
    new RegExp(String.raw`\bps\b.*\|\s*(?:[ef]?grep|awk)${OPERANDS}(?:${NAME}|/keepalived/)`),
  ],
  ['process name', new RegExp(String.raw`\bstart-stop-daemon\b.*--(?:exec|name)[ =]${NAME}`)],
  ['pid file', /\bkeepalived\.pid\b|\brun\/(?:keepalived\/)?vrrp\.pid\b/],
];
const QUERY = /\b(?:status|is-active|is-failed|show)\b|\s-(?:s\s+)?0\b/;
const CONTROL =
  /\b(?:(?:re)?start|reload)\b(?!-stop)|[\s=-](?:SIG)?(?:HUP|USR[12])\b|kill\w*\s+-(?:1|10|12)\b/;
const STOP = /\b(?:stop|kill|killall|pkill|killproc)\b|\s--now\b/;
/** Longer lines are data, and the expressions would take long. */
const MAX_LINE_LENGTH = 1000;

/** Files that are read for one command: its scripts, and the scripts that these name. */
const MAX_FILES = 32;
const PID_FILE = '/run/keepalived.pid';
/** `okapi vip install` writes it, so that keepalived's unit stands for the agent. */
const DROP_IN = '/etc/systemd/system/keepalived.service.d/zz-okapi-vip.conf';
const VERBS = { stop: 'stops', control: 'starts or signals', query: 'looks for' } as const;
const REPORT_FAILURE =
  'write exit 1 in its place, in a vrrp_script without a weight: a failure then moves the address';

/** A use of keepalived, and where it stands, as in `/etc/check.sh:3`. */
export type LocatedUse = KeepalivedUse & { readonly where: string };

/** Names each line of a command, and of the scripts that it names, that addresses keepalived. */
export async function checkKeepalivedUses(
  command: Command,
  search: ProgramSearch,
  diagnostics: Diagnostics,
): Promise<void> {
  for (const use of await findUsesOf(command, search)) {
    const text = use.text.replace(/\p{Cc}/gu, ' ');
    const what = `${use.where} ${VERBS[use.action]} keepalived by its ${use.by}: ${text}`;
    if (!diagnostics.isNew(what)) continue;
    if (use.by === 'unit' && (await search.facts.file(DROP_IN)) !== null) {
      diagnostics.note(command.place, { what, instead: 'that acts on okapi vip on this machine' });
      continue;
    }
    const { works, instead, remedy } = effectOf(use);
    if (use.action === 'stop') {
      diagnostics.warn(command.place, {
        what,
        instead,
        keepalived: 'stops, and the address moves',
        remedy: REPORT_FAILURE,
      });
    } else if (works) diagnostics.note(command.place, { what, instead });
    else diagnostics.warn(command.place, { what, instead, remedy });
  }
}

/** Returns the uses of keepalived in a command, and in the scripts that it names. */
export async function findUsesOf(
  { argv, text, place }: Command,
  search: ProgramSearch,
): Promise<readonly LocatedUse[]> {
  const uses: LocatedUse[] = [];
  const report = (found: readonly KeepalivedUse[], where: (line: number) => string): void => {
    uses.push(...found.map((use) => ({ ...use, where: where(use.line) })));
  };
  report(findKeepalivedUses(text), () => `the command in line ${place.line}`);
  const paths = new Set([argv[0] ?? '', ...pathsIn(text)]);
  const read = new Set<string>();
  for (const path of paths) {
    if (read.size >= MAX_FILES) break;
    const found = await findProgram(path, search);
    const file = found === null || read.has(found) ? null : await search.facts.file(found);
    // A log or a configuration that a script names is no script.
    const isScript = path === argv[0] || file?.start.startsWith('#!') || path.endsWith('.sh');
    if (found === null || file === null || !isScript || file.start.includes('\0')) continue;
    read.add(found);
    const scan = () => ({
      uses: findKeepalivedUses(Buffer.from(file.start, 'latin1').toString()),
      paths: pathsIn(file.start.replace(/^\s*#.*/gm, '')),
    });
    const script = search.once?.(`script ${found}`, scan) ?? scan();
    report(script.uses, (line) => `${found}:${line}`);
    for (const named of script.paths) paths.add(named);
  }
  return uses;
}

/** Returns the absolute paths in a text, without those of the system's own scripts. */
function pathsIn(text: string): readonly string[] {
  const paths = text.match(/(?<![\w./:}-])\/[\w./-]+/g) ?? [];
  return paths.filter(
    (path) => !/^(?:\/usr)?\/s?bin\/[^.]*$|\/init\.d\/|^\/(?:proc|sys|dev)\//.test(path),
  );
}

/** Returns whether a line reaches the agent, what it does here, and what to write. */
function effectOf({ by, text }: KeepalivedUse) {
  const remedy = `use the unit okapi-vip, or the process in ${PID_FILE}`;
  switch (by) {
    case 'unit':
      return {
        works: false,
        instead: 'that reaches okapi vip only after okapi vip install',
        remedy: 'name the unit okapi-vip',
      };
    case 'init script':
      return {
        works: false,
        instead: 'that does not reach okapi vip, unless it calls systemctl after okapi vip install',
        remedy,
      };
    case 'process name':
      return {
        works: !/\b(?:pidof|killproc|grep|awk|start-stop-daemon)\b|\s-\w*f\b|bin\/keepalived/.test(
          text,
        ),
        instead: `it takes this name while it has ${PID_FILE}: killall, pkill, pgrep and ps -C find it, but not pidof or a search for a path or command line`,
        remedy,
      };
    case 'pid file':
      return {
        works: /\/run\/keepalived\.pid/.test(text),
        instead: `it writes only ${PID_FILE}, or the file of --pid, and not while keepalived has it`,
        remedy,
      };
  }
}

/** How a line of a script depends on keepalived. */
type KeepalivedUse = {
  /** Counted from 1. */
  readonly line: number;
  /** The line without its comment. */
  readonly text: string;
  /** `query` asks whether keepalived runs; `control` starts, reloads or signals it. */
  readonly action: 'stop' | 'control' | 'query';
  /** How the line finds keepalived. */
  readonly by: 'unit' | 'init script' | 'process name' | 'pid file';
};

/**
 * Returns the lines of a script that address keepalived by its unit, its process or its pid file.
 * It knows comments, continued lines and variables with a constant value, and no more of the shell.
 */
export function findKeepalivedUses(script: string): readonly KeepalivedUse[] {
  const variables = new Map<string, string>();
  const uses: KeepalivedUse[] = [];
  for (const { line, text } of logicalLines(script)) {
    const plain = text
      .replace(/\$\{?(\w+)\}?/g, (all, name: string) => variables.get(name) ?? all)
      // As in `grep [k]eepalived`, `pgrep '^keepalived$'` and `["pkill", "keepalived"]`.
      .replace(/\[(\w)\]|["'^]|\$(?=["'])/g, '$1')
      .replaceAll(',', ' ');
    if (plain.length > MAX_LINE_LENGTH) continue;
    const [, name, value] = /^(?:export |local |readonly )?(\w+)=([\w./-]+);?$/.exec(plain) ?? [];
    if (name !== undefined && value !== undefined) {
      variables.set(name, value);
      continue;
    }
    const found = plain.split(/;|&&|\|\|/).flatMap((command) => {
      // A message can mention a command, but only a substitution or a pipe runs one.
      if (/^\s*(?:then |else )?(?:echo|logger|printf)\s(?!.*(?:\$\(|`|\|))/.test(command))
        return [];
      const by = WAYS.find(([, pattern]) => pattern.test(command))?.[0];
      return by === undefined ? [] : [{ line, text, by, action: actionOf(command) }];
    });
    const use = found.find(({ action }) => action === 'stop') ?? found[0];
    if (use !== undefined) uses.push(use);
  }
  return uses;
}

function actionOf(command: string): KeepalivedUse['action'] {
  if (QUERY.test(command)) return 'query';
  if (CONTROL.test(command)) return 'control';
  return STOP.test(command) ? 'stop' : 'query';
}

/** Returns the lines without comments, with those that a backslash continues joined. */
function logicalLines(script: string): readonly Pick<KeepalivedUse, 'line' | 'text'>[] {
  const lines: { line: number; text: string }[] = [];
  for (const [index, raw] of script.split('\n').entries()) {
    const text = raw
      .replace(/"[^"]*"|'[^']*'|((?:^|\s)#.*)/gs, (all, comment) => (comment ? '' : all))
      .trim();
    const last = lines.at(-1);
    if (last?.text.endsWith('\\')) last.text = `${last.text.slice(0, -1).trimEnd()} ${text}`;
    else lines.push({ line: index + 1, text });
  }
  return lines;
}
