import { ipv4Text, parsePrefixLength } from '../ip-address.ts';
import { SCHEDULERS, type SchedulerFlag, type VirtualServer } from '../model.ts';
import type { Section } from '../section.ts';

type Scheduling = Pick<
  VirtualServer,
  'scheduler' | 'schedulerFlags' | 'isOnePacket' | 'persistenceMask' | 'persistenceEngine'
>;

/** Words for the flags of a scheduler. Those that begin with a scheduler apply only to it. */
const FLAG_WORDS: readonly (readonly [word: string, flag: SchedulerFlag])[] = [
  ['flag-1', 'flag-1'],
  ['sh-fallback', 'flag-1'],
  ['mh-fallback', 'flag-1'],
  ['flag-2', 'flag-2'],
  ['sh-port', 'flag-2'],
  ['mh-port', 'flag-2'],
  ['flag-3', 'flag-3'],
];

/** Returns how a block `virtual_server` chooses a real server. */
export function readScheduling(
  section: Section,
  service: { readonly family: 4 | 6; readonly hasUdp: boolean },
): Scheduling {
  const word = section.has('lb_algo') ? 'lb_algo' : 'lvs_sched';
  const scheduler = section.choice(word, SCHEDULERS, 'wlc counts') ?? 'wlc';
  /** Returns whether the block has a word, and warns if the word has no effect. */
  const applies = (name: string, isPossible: boolean, needs: string): boolean => {
    const line = section.last(name);
    if (line !== null && !isPossible) {
      const text = { what: `${name} needs ${needs}`, instead: 'it has no effect' };
      section.diagnostics.warn(line.place, { ...text, remedy: 'correct or remove the line' });
    }
    return line !== null && isPossible;
  };
  const flags = FLAG_WORDS.filter(([name]) => {
    const [owner] = name.split('-');
    return applies(name, owner === 'flag' || owner === scheduler, `lb_algo ${owner}`);
  }).map(([, flag]) => flag);
  const { family, hasUdp } = service;
  const prefix = parsePrefixLength(section.text('persistence_granularity') ?? '', family) ?? 0;
  const hasMask = applies('persistence_granularity', prefix > 0, 'a netmask or a prefix length');
  const isSip = section.text('persistence_engine') === 'sip';
  const isWhole = prefix === (family === 4 ? 32 : 128);
  const mask = family === 4 ? ipv4Text(-1 << (32 - prefix)) : `${prefix}`;
  return {
    scheduler,
    ...(flags.length > 0 && { schedulerFlags: [...new Set(flags)] }),
    ...(applies('ops', hasUdp, 'protocol UDP') && { isOnePacket: true }),
    ...(hasMask && !isWhole && { persistenceMask: mask }),
    ...(applies('persistence_engine', isSip, 'the value sip') && { persistenceEngine: 'sip' }),
  };
}
