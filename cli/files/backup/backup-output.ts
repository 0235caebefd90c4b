import type { BackupRun } from '../../../backup/backup-job.ts';
import type { Verification } from '../../../backup/read/verify-backup.ts';
import {
  fileCount,
  handoversText,
  newestZxid,
  piecesText,
} from '../../../backup/store/manifest.ts';
import { toBytesText, toPlural } from '../../../lib/text/quantities.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { hexText } from '../../output/value-text.ts';

export function runLines({ manifest, copied, removed, notes }: BackupRun): string[] {
  const bytes = copied.reduce((sum, file) => sum + file.bytes, 0);
  const newest = hexText(newestZxid(manifest)!);
  return [
    copied.length === 0
      ? `nothing new; the backup is at zxid ${newest}`
      : `backed up to zxid ${newest}: ${toPlural(copied.length, 'file')} written (${toBytesText(bytes)}), ${fileCount(manifest)} in all`,
    ...piecesText(manifest),
    ...notes,
    ...(removed.length === 0 ? [] : [`${toPlural(removed.length, 'old file')} removed`]),
  ];
}

export function runJson(run: BackupRun): unknown {
  const { manifest, copied, removed, gaps, notes, problems } = run;
  return {
    newestZxid: hexText(newestZxid(manifest)!),
    digest: manifest.digest === null ? null : hexText(manifest.digest),
    generation: manifest.pieces.at(-1)!.generation,
    pieces: manifest.pieces.map(({ fromZxid, toZxid }) => ({
      from: hexText(fromZxid),
      to: hexText(toZxid),
    })),
    written: copied.map(({ name, bytes }) => ({ name, bytes })),
    removed: removed.map(({ name }) => name),
    gaps,
    notes,
    problems,
    complete: run.isComplete,
    current: run.isComplete && run.doubt === null,
  };
}

export function verificationLines({ manifest, files, problems }: Verification): string[] {
  const rows = files.map(({ name, bytes, firstZxid, lastZxid }) => [
    name,
    toBytesText(bytes),
    hexText(firstZxid),
    hexText(lastZxid),
  ]);
  const verdict =
    problems.length === 0 ? 'no problems found' : toPlural(problems.length, 'problem');
  return [
    ...fittedTable([['file', 'size', 'first', 'last'], ...rows], { right: [1] }),
    '',
    ...piecesText(manifest),
    ...handoversText(manifest),
    ...(problems.length === 0 ? [] : ['', 'problems:', ...problems.map((it) => `  ${it}`)]),
    '',
    `${toPlural(files.length, 'file')}: ${verdict}`,
  ];
}

export function verificationJson({ manifest, files, problems }: Verification): unknown {
  return { files: files.length, pieces: piecesText(manifest), problems };
}
