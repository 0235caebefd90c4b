/** The only release from which a running ensemble is upgraded. */
export const LAST_RELEASE = { version: '0.5.0', commit: '19ba6ce3' } as const;
