import { readFileSync, statSync } from 'node:fs';
import { findSources, type Position } from '../source-map.ts';

/** A stack frame in the bundle: its start, the name of the file, the line and the column. */
const FRAME =
  /^( {4}at (?:async )?(?:[^(/\\\n]* \()?).*[/\\]bundle[/\\]([\w-]+\.js)(?:\?\d+)?:(\d+):(\d+)/gm;

/**
 * Returns the text with the source file and line in each stack frame of the bundle. Source maps are
 * read only here, so they cost nothing until there is a stack trace to report. Never throws.
 */
export function withSourceFrames(text: string): string {
  const frames = [...text.matchAll(FRAME)].map(([, , file, line, column]) => ({
    file: file!,
    line: Number(line),
    column: Number(column),
  }));
  const sources = new Map(
    [...new Set(frames.map(({ file }) => file))].flatMap((name) => {
      const positions = frames.filter(({ file }) => file === name);
      return sourcesIn(name, positions);
    }),
  );
  let index = 0;
  return text.replace(FRAME, (frame, start: string) => {
    const source = sources.get(frames[index++]!);
    return source === undefined ? frame : start + source.replace(/^(\.\.\/)+/, '');
  });
}

function sourcesIn(file: string, positions: readonly Position[]): [Position, string][] {
  try {
    // In the bundle, this module is in the folder of the maps.
    const map = new URL(`${file}.map`, import.meta.url);
    // After an upgrade, the map belongs to other code than this process runs.
    if (statSync(map).ctimeMs > performance.timeOrigin) return [];
    return [...findSources(JSON.parse(readFileSync(map, 'utf8')), positions)];
  } catch {
    // Without a map or a free descriptor, the position in the bundle is the best report.
    return [];
  }
}
