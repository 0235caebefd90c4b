import { OpCode } from '../../protocol/op-code.ts';

/** Value before the first reply. */
export const NO_OPERATION = 'NA';

/** Names of requests in `cons` (`lop`), as in Apache ZooKeeper. */
const NAMES: ReadonlyMap<number, string> = new Map<number, string>([
  [OpCode.ping, 'PING'],
  [OpCode.createSession, 'SESS'],
  [OpCode.closeSession, 'CLOS'],
  [OpCode.create, 'CREA'],
  [OpCode.create2, 'CREA'],
  [OpCode.createTTL, 'CREA'],
  [OpCode.createContainer, 'CREA'],
  [OpCode.delete, 'DELE'],
  [OpCode.deleteContainer, 'DELE'],
  [OpCode.setData, 'SETD'],
  [OpCode.setACL, 'SETA'],
  [OpCode.reconfig, 'RECO'],
  [OpCode.multi, 'MULT'],
  [OpCode.multiRead, 'MLTR'],
  [OpCode.check, 'CHEC'],
  [OpCode.sync, 'SYNC'],
  [OpCode.exists, 'EXIS'],
  [OpCode.getData, 'GETD'],
  [OpCode.getACL, 'GETA'],
  [OpCode.getChildren, 'GETC'],
  [OpCode.getChildren2, 'GETC'],
  [OpCode.getAllChildrenNumber, 'GETACN'],
  [OpCode.getEphemerals, 'GETE'],
  [OpCode.setWatches, 'SETW'],
  [OpCode.setWatches2, 'STW2'],
  [OpCode.addWatch, 'ADDW'],
  [OpCode.checkWatches, 'CHKW'],
  [OpCode.removeWatches, 'REMW'],
  [OpCode.whoAmI, 'HOMI'],
  [OpCode.explainAccess, 'EXPL'],
  [OpCode.httpTicket, 'TICK'],
  [OpCode.raisingMulti, 'MULT'],
  [OpCode.raisingSetACL, 'SETA'],
  [OpCode.getLifetimes, 'GETL'],
  [OpCode.filteredList, 'GETC'],
  [OpCode.listWithStatAndData, 'GETC'],
  [OpCode.listRecursive, 'GETC'],
  [OpCode.checkNotExists, 'CHEC'],
  [OpCode.checkStat, 'CHEC'],
  [OpCode.createIfNotExists, 'CREA'],
  [OpCode.tryRemove, 'DELE'],
  [OpCode.removeRecursive, 'DELE'],
  [OpCode.keeperMulti, 'MULT'],
]);

/** Returns the short name of a request type; `NA` for types without one (auth, sasl). */
export function lastOperationName(type: number): string {
  return NAMES.get(type) ?? NO_OPERATION;
}
