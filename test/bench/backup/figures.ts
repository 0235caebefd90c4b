export type BackupFigure =
  | 'first'
  | 'lag'
  | 'snapshot lag'
  | 'memory'
  | 'cores'
  | 'cost'
  | 'total cost'
  | 'idle restore'
  | 'busy restore';

/** The rows of the backup benchmark's table, in their order. */
export const BACKUP_FIGURES: Readonly<
  Record<BackupFigure, readonly [label: string, unit: string]>
> = {
  first: ['Initial backup', 's'],
  lag: ['Maximum lag of the backup (RPO)', 's'],
  'snapshot lag': ['Maximum lag during a snapshot upload', 's'],
  memory: ['Peak RSS of the job', 'MB'],
  cores: ['CPU cores used by the job', ''],
  cost: ['Server CPU overhead, per round', '%'],
  'total cost': ['Server CPU overhead, all rounds together', '%'],
  'idle restore': ['Restore on an idle machine', 's'],
  'busy restore': ['Restore under load, with a longer log', 's'],
};
