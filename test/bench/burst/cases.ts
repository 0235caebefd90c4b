/** The cases of docs/reference/performance.md, with their labels. */
export const BURST_CASES: Readonly<Record<string, string>> = {
  'leader-1': 'one client of the leader',
  'leader-30': '30 clients of the leader',
  'follower-1': 'one client of a follower',
  'follower-30': '30 clients of a follower',
};
