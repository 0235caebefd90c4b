/** Preloaded in a server. Its clock is ahead by the ms in the file `clock-step`, if that exists. */
import { existsSync, readFileSync } from 'node:fs';

const now = Date.now;

Date.now = (): number =>
  now() + (existsSync('clock-step') ? Number(readFileSync('clock-step', 'utf8')) : 0);
