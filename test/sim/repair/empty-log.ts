/**
 * A declared member that restarts before its first log takes its dataLogDir for a lost one
 * (docs/guarantees.md#lost-and-damaged-files).
 */
import type { SimMember } from '../ensemble/sim-member.ts';
import { dirsOf, filesIn, kindOfFile } from './damage.ts';

export function mayForgetMembers(member: SimMember): boolean {
  return needsLog(member) && (!hasLog(member) || member.peer?.member?.membership.isKnown !== true);
}

export function hasForgottenMembers(member: SimMember): boolean {
  return needsLog(member) && !hasLog(member) && member.peer?.member?.membership.isKnown === false;
}

function needsLog({ config }: SimMember): boolean {
  return Boolean(config.ensemble?.declared) && config.dataLogDir !== config.dataDir;
}

function hasLog({ config, disk }: SimMember): boolean {
  return filesIn(disk, dirsOf(config)).some((it) => kindOfFile(it) === 'log');
}
