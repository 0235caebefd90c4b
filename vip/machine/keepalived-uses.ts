/** How a line of a script depends on keepalived. */
export type KeepalivedUse = {
  /** Counted from 1. */
  readonly line: number;
  /** The line without its comment. */
  readonly text: string;
  /** `query` asks whether keepalived runs; `control` starts, reloads or signals it. */
  readonly action: 'stop' | 'control' | 'query';
  /** How the line finds keepalived. */
  readonly by: 'unit' | 'init script' | 'process name' | 'pid file';
};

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
