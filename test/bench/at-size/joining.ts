import path from 'node:path';
import { type Layout, layOut, serverLines } from '../../support/ensemble-base.ts';
import { BenchServer, type ServerKind } from './servers.ts';

const CONFIG = {
  tickTime: '2000',
  // Apache's leader drops a member that has not loaded the tree within this time.
  initLimit: '150',
  syncLimit: '15',
  reconfigEnabled: 'true',
  standaloneEnabled: 'false',
  skipACL: 'yes',
} as const;

export type Joiner = {
  readonly layout: Layout;
  readonly others: readonly Layout[];
  readonly probe: string;
  /** Further lines of zoo.cfg. */
  readonly settings?: Readonly<Record<string, string>>;
};

/** Creates the directory `home`/SID of a member whose server line has its client port. */
export async function layOutIn(home: string, sid: number): Promise<Layout> {
  const layout = await layOut(sid, path.join(home, `${sid}`, 'data'));
  return { ...layout, line: `${layout.line}:participant;${layout.host}:${layout.ports.client}` };
}

/**
 * Starts a member, and resolves when it has answered a read of `probe`. Without `others`, it is an
 * ensemble of one; otherwise it follows their leader, and has no vote yet.
 */
export function startAt(kind: ServerKind, joiner: Joiner): Promise<BenchServer> {
  const { layout, others, probe, settings } = joiner;
  const lines = serverLines([...others, layout]);
  const config = { ...CONFIG, ...settings, clientPort: `${layout.ports.client}`, ...lines };
  return BenchServer.start(kind, path.dirname(layout.dataDir), config, probe);
}
