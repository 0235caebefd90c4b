import type { Random } from '../../../support/random.ts';
import type { Member } from '../member.ts';
import type { Members } from '../members.ts';

export type Scene = {
  readonly members: Members;
  /**
   * The member that is never killed, so that what it leaks adds up until the last checks. It bears
   * the storms and floods.
   */
  readonly veteran: Member;
  readonly random: Random;
  /** Number of the round of incidents, from 0. */
  readonly round: number;
  /** About how long the incident lasts. */
  readonly ms: number;
};

/**
 * Begins with three members that serve, and resolves with what it has done. It may leave members
 * killed.
 */
export type Incident = (scene: Scene) => Promise<string>;
