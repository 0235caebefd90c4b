import type { Config } from '../config/config-type.ts';

/**
 * Returns what the start says about logins that Apache ZooKeeper refuses with the same files; null
 * if there are none.
 *
 * deviates: since ZOOKEEPER-5043, `fips-mode` disables DIGEST-MD5. It is on by default, so doing
 * the same would lock out the users of working installations, and cost their members the quorum.
 */
export function fipsNotice({ sasl, ensemble }: Config): string | null {
  const callers = [
    ...(sasl.users?.size ? ['clients'] : []),
    ...(ensemble?.sasl?.users.size ? ['servers'] : []),
  ];
  if (!sasl.isFipsMode || callers.length === 0) return null;
  return (
    `${callers.join(' and ')} can log in by DIGEST-MD5, which Apache ZooKeeper 3.9.7 refuses unless fips-mode=false; ` +
    `to refuse them, remove their passwords from ${sasl.jaas?.path}`
  );
}
