import { basename } from 'node:path';
import { toBytesText, toCountText, toPlural } from '../../../lib/text/quantities.ts';
import { type Declaration, defineCommand, JSON_OPTION } from '../../command/command.ts';
import { Exit } from '../../command/exit.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { hexText } from '../../output/value-text.ts';
import { type LogFinding, LogInspector } from './log-findings.ts';
import { findLogFiles, LOG_WORD } from './txnlog-files.ts';
import { scanLog } from './txnlog-scan.ts';

const TEXT = {
  name: 'txnlog verify',
  description:
    'Checks the header of each log file, the checksum of each transaction, that each transaction ' +
    'can be decoded, and that no zxid is missing. An incomplete write at the end of a log is ' +
    'normal after a crash. The exit code is 1 if there are problems.',
  operands: { log: LOG_WORD },
  options: { ...JSON_OPTION },
  examples: [
    ['txnlog verify zoo.cfg', 'all logs of a server'],
    ['txnlog verify log.100000001', 'one file'],
    ['txnlog verify /backup/log --json', 'machine-readable output'],
  ],
} as const satisfies Declaration;

export const txnlogVerify = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const { logs, snapshots } = await findLogFiles(args.log, args, ports);
  const inspector = new LogInspector(snapshots);
  for (const [index, { path, zxid }] of logs.entries()) {
    inspector.begin(path);
    const options = { afterZxid: inspector.lastZxid };
    const end = await scanLog(path, options, ports, (entry) => inspector.entry(entry));
    inspector.end(end, { isLast: index === logs.length - 1, nameZxid: zxid });
    if (args.json) ports.out.json(fileJson(inspector.files.at(-1)!));
  }
  const { files } = inspector;
  if (args.json) ports.out.json(totalJson(files));
  else for (const line of report(files)) ports.out.line(line);
  return problemsOf(files).length > 0 ? Exit.FOUND_PROBLEM : Exit.FINE;
});

function report(files: readonly LogFinding[]): string[] {
  const head = ['file', 'txns', 'first', 'last', 'digests', 'used', 'end'];
  const rows = files.map((file) => [
    basename(file.path),
    toCountText(file.txnCount),
    zxidText(file.firstZxid),
    zxidText(file.lastZxid),
    digestsText(file),
    toBytesText(file.end?.offset ?? 0),
    endText(file),
  ]);
  const lines = fittedTable([head, ...rows], { right: [1, 5] });
  const notes = files.flatMap((file) => file.notes);
  const problems = problemsOf(files);
  if (notes.length > 0) lines.push('', 'notes:', ...notes.map((note) => `  ${note}`));
  if (problems.length > 0) {
    lines.push('', 'problems:', ...problems.map((problem) => `  ${problem}`));
  }
  const txnCount = files.reduce((count, file) => count + file.txnCount, 0);
  const total = `${toPlural(files.length, 'file')}, ${toPlural(txnCount, 'txn')}`;
  const verdict =
    problems.length === 0 ? 'no problems found' : toPlural(problems.length, 'problem');
  lines.push('', `${total}: ${verdict}`);
  return lines;
}

function fileJson(file: LogFinding): Record<string, unknown> {
  return {
    file: file.path,
    txns: file.txnCount,
    firstZxid: file.firstZxid === null ? null : hexText(file.firstZxid),
    lastZxid: file.lastZxid === null ? null : hexText(file.lastZxid),
    digests: file.digestCount,
    repeated: file.repeatedCount,
    usedBytes: file.end?.offset ?? 0,
    fileBytes: file.end?.fileBytes ?? 0,
    end: file.end?.kind ?? null,
    problems: file.problems,
    notes: file.notes,
  };
}

function totalJson(files: readonly LogFinding[]): Record<string, unknown> {
  return {
    total: true,
    files: files.length,
    txns: files.reduce((count, file) => count + file.txnCount, 0),
    problems: problemsOf(files).length,
  };
}

function problemsOf(files: readonly LogFinding[]): readonly string[] {
  return files.flatMap((file) => file.problems);
}

function digestsText({ txnCount, digestCount }: LogFinding): string {
  if (digestCount === 0) return 'none';
  return digestCount === txnCount ? 'all' : toCountText(digestCount);
}

function endText({ end }: LogFinding): string {
  switch (end?.kind) {
    case 'torn':
      return `torn at offset ${end.offset}: a write that a crash interrupted, or that is in progress`;
    case 'damaged':
      return `damaged at offset ${end.offset}`;
    case 'empty':
      return 'empty';
    case 'clean': {
      const zeros = end.fileBytes - end.offset;
      return zeros === 0 ? 'clean' : `clean, ${toBytesText(zeros)} of zeros after it`;
    }
    default:
      return 'not read';
  }
}

function zxidText(zxid: LogFinding['firstZxid']): string {
  return zxid === null ? '-' : hexText(zxid);
}
