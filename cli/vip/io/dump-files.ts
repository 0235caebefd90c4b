import { randomUUID } from 'node:crypto';
import { rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { VipConfig } from '../../../vip/config/model.ts';
import type { VipFacts } from '../../../vip/vip-facts.ts';
import { dataText, statsText } from '../dump-text.ts';
import { stateLines, statisticsLines } from '../fact-lines.ts';

/** Answers keepalived's signals: SIGUSR1 with the state, and SIGUSR2 with the statistics. */
export function dumpOnSignals(
  read: () => { readonly config: VipConfig; readonly facts: VipFacts },
  log: (line: string) => void,
): void {
  const dump = (name: string, text: string): void => {
    const file = path.join(process.env['TMPDIR'] || '/tmp', name);
    void replaceFile(file, text).then(
      () => log(`wrote ${file}; okapi vip status shows all machines`),
      ({ message }: Error) => log(`cannot write ${file}: ${message}; use okapi vip status`),
    );
  };
  process.on('SIGQUIT', () => stateLines(read().facts).forEach(log));
  process.on('SIGUSR1', () => {
    const { config, facts } = read();
    stateLines(facts).forEach(log);
    dump('keepalived.data', dataText(config, facts, dateText));
  });
  process.on('SIGUSR2', () => {
    const { facts } = read();
    statisticsLines(facts).forEach(log);
    dump('keepalived.stats', statsText(facts));
  });
}

/**
 * Writes a file that only this user can read, in a folder that every user can write. A link with
 * its name is replaced and not followed, and a reader never sees a part of the text.
 */
export async function replaceFile(file: string, text: string): Promise<void> {
  const draft = path.join(path.dirname(file), `.okapi-${randomUUID()}`);
  try {
    await writeFile(draft, text, { flag: 'wx', mode: 0o600 });
    await rename(draft, file);
  } finally {
    await rm(draft, { force: true });
  }
}

/** Returns the local time as in `Sat Dec  5 12:23:37.042000 2026`. */
function dateText(wallMs: number): string {
  const date = new Date(wallMs);
  const [weekday, month, , year, time] = date.toString().split(' ');
  const fraction = `${date.getMilliseconds()}`.padStart(3, '0');
  return `${weekday} ${month} ${`${date.getDate()}`.padStart(2)} ${time}.${fraction}000 ${year}`;
}
