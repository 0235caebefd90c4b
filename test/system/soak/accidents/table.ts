/** The accidents, and the ways to copy a subtree. */
import assert from 'node:assert/strict';
import { ApiCaller } from '../../../support/api-caller.ts';
import { removeTree, runLine } from '../command-line.ts';
import { HOST } from '../raw-connection.ts';
import type { Culprit } from './culprit.ts';
import { LOGIN } from './remedies.ts';

export type Scene = {
  readonly java: Culprit;
  readonly python: Culprit;
  readonly server: string;
  /** The subtree. Its siblings are `pulse`, for heartbeats, and `elsewhere`, which is missing. */
  readonly top: string;
  readonly pulse: string;
  readonly elsewhere: string;
};

export type Accident = {
  readonly name: string;
  /** Resolves with the command for the undo, if one is printed. */
  cause(scene: Scene): Promise<unknown>;
  /** Number of its first writes, after some of which it stalls, or the application writes. */
  readonly writeCount: number;
  /** Default: `NODE_COUNT`. */
  readonly nodeCount?: number;
  /**
   * It stops if the application writes. Its row is also in the history of `elsewhere`. After a new
   * heartbeat at the source, its undo asks for `--overwrite`.
   */
  readonly isMove?: true;
};

export const NODE_COUNT = 50;

/** They happen at once. zkCli has one object for each command, so no two may use the same. */
export const ACCIDENTS: readonly Accident[] = [
  {
    name: 'deleteall of zkCli',
    cause: (it) => it.java.run(it, `deleteall ${it.top} -b 10`),
    writeCount: NODE_COUNT / 10,
  },
  {
    name: 'a recursive delete of Curator',
    cause: (it) => it.java.run(it, `curator ${it.top}`),
    writeCount: NODE_COUNT,
  },
  {
    name: 'a recursive delete of kazoo',
    cause: (it) => it.python.run(it, it.top),
    writeCount: NODE_COUNT,
  },
  {
    name: 'okapi rm -r',
    cause: async (it) => (await removeTree(it.server, it.top)) ?? assert.fail('nothing is deleted'),
    writeCount: 1,
    // More than one multi.
    nodeCount: 400,
  },
  { name: 'a wrong value', cause: (it) => it.java.run(it, `set ${it.top} wrong`), writeCount: 1 },
  {
    name: 'setAcl -R of zkCli',
    cause: (it) => it.java.run(it, `setAcl -R ${it.top} ip:${HOST}:cdrwa`),
    writeCount: NODE_COUNT,
  },
  {
    name: 'okapi mv',
    cause: (it) => runLine(it.server, `okapi mv ${it.top} ${it.elsewhere}`).then(() => {}),
    writeCount: 2,
    isMove: true,
  },
];

type Copy = (port: number, from: string, to: string) => Promise<unknown>;

export const COPIES: Readonly<Record<string, Copy>> = {
  'okapi cp -r': (port, from, to) => runLine(`${HOST}:${port}`, `okapi cp -r ${from} ${to}`),
  'okapi export and import': (port, from, to) =>
    runLine(`${HOST}:${port}`, `okapi export ${from} | okapi import - ${to}`),
  'POST copy': (port, from, to) =>
    new ApiCaller(port, LOGIN).post('copy', {
      from,
      to,
      move: false,
      recursive: true,
      parents: true,
    }),
};
