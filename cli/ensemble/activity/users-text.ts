import { visibleLine } from '../../output/visible-text.ts';

/** Returns users for a cell; `?` if they are unknown. */
export function usersText(users: readonly string[] | null): string {
  return users === null ? '?' : visibleLine(users.join()) || '-';
}
