/** The warning before a tree is written in several transactions. */
export const STOP_APPLICATION: string =
  'Stop the application first: one that sees only a part of the tree may delete its own data, as BookKeeper does.';
